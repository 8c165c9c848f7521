// Package rollout defines the records and messages of a rollout. They have their own package because two processes
// share them: the unprivileged agent decides when to change (agent/internal/rollouts/decision), and root installs
// packages and reboots (cmd/agent/internal/rollouts). The package does no I/O.
//
// # Where the state is
//
//   - The rollout lock is an etcd lease, which identifies its holder by a [Token].
//   - The [Journal] lists the requested changes and their failures. Every board stores a copy, and boards merge copies
//     that differ. It is not stored in etcd, because a restore would undo it, and because a board needs its settings
//     before it can reach the cluster.
//   - The [Record] on the board's disk contains the journal and the change in progress ([Trial]). Each phase is stored
//     before it takes effect.
//   - The gossip metadata carries [Metadata], with digests of the settings and the journal, and the board's current
//     step.
//
// # Names
//
// Some types have names that the manual does not use. An [Edition] is a settings revision, and a [SignedRequest] is a
// signed upgrade or reboot. A [Trial] is one board's attempt at a change, [Gate] is the health check that follows the
// change, and [Probation] is the rollback window after an upgrade. "Root" is the privileged process that installs
// packages and reboots the board.
//
// # The agent and root
//
// The agent restarts by itself to apply new settings. For an upgrade or a reboot, root drives the change: it repeats a
// [Request] until the [Reply] shows the expected phase. Either side can therefore restart at any time.
package rollout
