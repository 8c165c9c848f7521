// Package systemd integrates the agent with systemd: the unit files, their installation on a host without the Debian
// package, queries of the service's state, and notifications (sd_notify(3)). It knows nothing of clusters. The reasons
// for the unit's settings are comments in muster.service.
//
// # Installation
//
// The Debian package and `agent service install` use the same unit files. kardianos/service starts, stops and removes
// the service. It handles only services and reports only an exit status, so this package asks systemd for the outcome
// and retries failed steps. It writes the units itself, so that a power cut leaves no empty one.
//
// A unit installed by someone else is refused, never changed. The only
// foreign service that Muster touches is etcd's own: `agent adopt` stops and disables it ([Retire]), and `--undo`
// starts it again ([Reinstate]).
//
// Other init systems are not supported. kardianos/service could write a script for them, but without the sandbox, the
// watchdog or the socket that outlives the agent.
//
// # Readiness, restarts and the watchdog
//
// The agent is ready once gossip and the control socket answer, because dpkg waits for readiness and a quorum may be
// days away. The service restarts without limit, because a board that gives up needs a visit. It restarts after 100 ms,
// because clients wait in the local endpoint's socket; [Begin] slows down a crash loop.
//
// The agent requires the mount of its state directory, because on the bare mount point it would begin as an empty
// board. systemd never repeats a start that has failed for such a dependency, so muster-mount.service does.
//
// Only the decision loop feeds the watchdog, so a hung loop is restarted. Work that takes minutes calls [Notifier.Slow]
// first. Otherwise the watchdog would kill an agent that reads a large database from a slow card, at every start.
package systemd
