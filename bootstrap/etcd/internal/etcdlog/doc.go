// Package etcdlog carries etcd's log from the child process into the agent's log.
//
// In the child, [NewZap] writes etcd's entries as JSON lines. In the agent, a [Filter] reads those lines and lowers
// routine and repeated warnings to debug level, because they would hide real problems and wear the SD card. It also
// keeps the last error and the stack of a panic, which explain why the child exited.
package etcdlog
