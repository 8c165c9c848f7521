// Package containers builds boards that run a real systemd, so that tests can check the package, its units and its
// maintainer scripts. Each board is a systemd-nspawn container on an overlay over a Debian root file system, and is
// connected to a lab of package boards.
//
// It needs root and the programs in Needed. The root file system of each Debian release is built once per machine, from
// Debian's archive, and a fleet may mix releases. The boards share the host's kernel and clock, and cannot set the
// clock. A unit's limits on memory and CPU are enforced only if the host has cgroup v2. A plain power cut does not lose
// unsynced writes, because the page cache is the host's.
//
// The boards stop when the process that made them ends in any way.
package containers
