// Package host gives commands access to the computer that they run on: the systemd service, its account, the host name
// and this executable. The calls to systemd are fields of [Service], so that tests can replace them.
package host
