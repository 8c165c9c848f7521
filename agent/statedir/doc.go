// Package statedir manages a board's state directory: its identity, its promises, its etcd data and the archive. The
// package knows the files' names and formats and the order of writes. Its callers decide when to write.
//
// # Files
//
//   - lock: empty. The agent and its etcd child hold a lock on it.
//   - board.json: the board's record, with identity, life, fleet and any open intent. It is written before the change
//     takes effect in memory.
//   - founding.json: promises and the founding plan, written before any message mentions them.
//   - epoch.json: the current secret and the board's progress in a rotation, written before the board uses them. A
//     damaged file is renamed, and the board catches up from the secret in profile.json.
//   - profile.json: the profile that the agent last ran with, with the current secret. It exists while the board is in
//     a fleet.
//   - keys.json: the key that signs this board's requests for the next secret, and the keys of boards that it has met.
//     A lost key is replaced.
//   - owners.json: which board started each member, and how far its log was. If lost, it is learned again from the
//     other boards.
//   - members.json: the last member list, for reports only. It is written when a quorum gives another one.
//   - ledger.json: the forks in the cluster's history and the reports of lost writes. It is learned again likewise.
//   - departures.json: the boards that have left the fleet, are forgotten or were gone, and those that this board is
//     expelling. The former are learned again likewise.
//   - backups.json: how old the fleet's newest snapshots and copies are. It is learned again likewise. It also
//     tells how long this board has waited to take a snapshot.
//   - rollout.json: the fleet's editions of settings and its failed changes, the edition in force, and this board's change
//     in progress. All but the last are learned again likewise.
//   - checks.json: the URLs of rollout.checks that have answered on this board, and whether they fail now.
//   - join.json: the keys in which `agent join` lets the profile file win, until rollout.json says so.
//   - disk.json: the disk's measured speed.
//   - power.json: how much longer an under-voltage is reported.
//   - etcd/: etcd's data. Its owner.json names the board and life that own it, and is written before etcd starts.
//   - adopting.json: marks an unfinished adoption and holds the command that finishes it, until the agent accepts the
//     data.
//   - etcd.given/, given.json: an adopted member's data until the agent accepts it; etcd.staging/ while it is copied.
//   - etcd.ejected-LIFE/: the original of data that `agent eject` has copied to another file system. Nothing starts it.
//   - archive/NAME/: an archived data directory, with the cause in reason.json. Names are numbered
//     (0007-removed-1a2b3c4d) because dates would not sort on a board that starts in 1970.
//
// pki/ belongs to package profiles, peers.json to discovery, snapshots/ to snapshots, packages/ to parcels, orders/
// to longorders, and events.jsonl to events.
//
// # Power cuts and damage
//
// Each file is replaced atomically (package wholefile). An operation of several steps first records an intent in
// board.json, and each step can be repeated. [Archive.SetAside] writes the reason into the data directory before
// renaming it, so no archive entry lacks one.
//
// Every JSON file begins with a checksum, because a flipped bit could turn one promise into another. A damaged
// founding.json is preserved as founding.json.damaged. With a damaged board.json the agent only reports the problem. A
// file in a newer format makes [Open] fail and the agent hold: see docs/dev/formats.md.
package statedir
