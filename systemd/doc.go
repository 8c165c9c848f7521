// Package systemd runs the agent as a systemd service, so that an unattended board starts it at boot and restarts it
// after a crash or a hang. The package contains the unit files, installs them on hosts without the Debian package,
// queries the service's state, and sends notifications (sd_notify(3)). It has no cluster logic. Comments in
// muster.service explain the unit's settings.
//
// # Installation
//
// The Debian package and `agent service install` use the same unit files. kardianos/service starts, stops and removes
// the service. It handles only services and reports only an exit status, so this package asks systemd for the outcome
// and retries failed steps. It writes the units itself, so that a power cut leaves no empty one.
//
// Muster refuses to change a unit that someone else has installed. The only other service that it touches is etcd's
// own: `agent adopt` stops and disables it ([Retire]), and `--undo` starts it again ([Reinstate]).
//
// Other init systems are not supported. kardianos/service could write a script for them, but without the sandbox, the
// watchdog or the socket that outlives the agent.
//
// # Readiness, restarts and the watchdog
//
// The agent reports that it is ready as soon as gossip and the control socket answer. It does not wait for a quorum,
// which may take days, because dpkg waits for readiness. The service restarts without limit, since someone would have
// to visit a board that gave up. It restarts after only 100 ms, because clients are queued on the local endpoint's
// socket. [Begin] slows down a crash loop.
//
// The agent requires the mount of its state directory, because on the bare mount point it would begin as an empty
// board. systemd never repeats a start that has failed for such a dependency, so muster-mount.service does.
//
// Only the decision loop feeds the watchdog, so a hung loop is restarted. Work that takes minutes calls [Notifier.Slow]
// first. Otherwise the watchdog would kill an agent that reads a large database from a slow disk, at every start.
package systemd
