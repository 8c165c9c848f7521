// Package tcpsock finds and shuts down this process's TCP sockets. The embedded server does not expose its connections,
// but Muster needs them to set a timeout, measure a slow link and disconnect clients.
package tcpsock
