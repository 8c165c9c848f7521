// Package statedir manages everything that a board must remember across restarts: its identity, its promises to other
// boards, its etcd data and the archive. Power may fail at any write, so the files' names and formats and the order of
// writes are kept together in this package. Its callers decide when to write.
//
// # Files
//
//   - lock: an empty file on which the agent and its etcd child hold a lock.
//   - board.json: the board's identity, its incarnation ("life"), its fleet and any unfinished operation ("intent"). It
//     is written before a change takes effect in memory.
//   - founding.json: the Paxos promises and the bootstrap plan. It is written before any message mentions them.
//   - epoch.json: the current secret and the board's progress in a rotation, written before the board uses them. A
//     damaged file is renamed, and the board catches up from the secret in profile.json.
//   - profile.json: the profile that the agent last ran with, including the current secret. It exists while the board
//     is in a fleet.
//   - keys.json: the key that signs this board's requests for the next secret, and the keys of the boards that it has
//     met. A lost key is replaced.
//   - members.json: the last member list, used only for reports. It is written when a quorum returns a different list.
//   - checks.json: the URLs of rollout.checks that have answered on this board, and whether they are failing now.
//   - join.json: the settings for which `agent join` lets the profile file take precedence, until rollout.json records
//     that.
//   - disk.json: the disk's measured speed.
//   - power.json: how much longer an under-voltage is reported.
//   - crash.log: what the Go runtime printed at the agent's last panic or fatal signal, bounded and without secrets.
//   - etcd/: etcd's data. Its owner.json names the board and incarnation that own it, and is written before etcd
//     starts.
//   - adopting.json: marks an unfinished adoption until the agent accepts the data, and contains the command that
//     finishes it.
//   - etcd.given/, given.json: an adopted member's data, until the agent accepts it. It is called etcd.staging/ while
//     it is being copied.
//   - etcd.ejected-LIFE/: the original of data that `agent eject` has copied to another file system. It is never
//     started.
//   - archive/NAME/: an archived data directory, with the cause in reason.json. Names are numbered
//     (0007-removed-1a2b3c4d), because dates would not sort on a board that starts in 1970.
//
// If one of the following files is lost, the board gets its content again from the other boards, apart from the local
// parts:
//
//   - owners.json: which board started each member, and how far the member's log had got.
//   - ledger.json: the forks in the cluster's history, and the reports of lost writes.
//   - departures.json: the known boards, and which of them have left or were forgotten. The list of boards that this one is
//     expelling is local.
//   - backups.json: the age of the fleet's newest snapshots and copies. How long this board has waited to take a
//     snapshot is local.
//   - rollout.json: the fleet's settings revisions, its failed changes and the revision in force. This board's change
//     in progress is local.
//
// Other packages own the remaining entries: pki/ (profiles), peers.json (discovery), snapshots/ (snapshots), packages/
// (debstore), orders/ (resumable) and events.jsonl (events).
//
// # Power cuts and damage
//
// Each file is replaced atomically (package wholefile). An operation of several steps first records an intent in
// board.json, and each step can be repeated. [Archive.Add] writes the reason into the data directory before renaming
// it, so no archive entry lacks one.
//
// Every JSON file begins with a checksum, because a flipped bit could turn one promise into another. A damaged
// founding.json is preserved as founding.json.damaged. If board.json is damaged, the agent only reports the problem. A
// file in a newer format makes [Open] fail, and the agent then waits for the operator (see docs/dev/formats.md).
package statedir
