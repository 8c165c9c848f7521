// Package rollout has the records and messages of a rollout, which the agent and root's commands share. It is pure.
// The rules are in agent/internal/rollouts/decision, and root's side is in cmd/agent/internal/rollouts.
//
// # Where the state is
//
//   - The lock is an etcd lease, which names its holder by a [Token].
//   - The [Journal] holds the fleet's orders and failures. Every board stores a copy, and boards whose copies differ
//     merge them. It is not in etcd's keys: a restore would undo it, and a board needs its settings before its cluster.
//   - The [Record] on the board's disk holds the journal and the [Trial] in progress. Each phase is stored before it
//     takes effect.
//   - The [Mark] on the badge shows digests of settings and journal, and the board's step.
//
// # Root
//
// The agent restarts for new settings by itself. Only root installs a package or reboots, and it leads the trial with a
// [Request] that it repeats until the [Reply] shows the expected phase. So either side may restart at any time.
package rollout
