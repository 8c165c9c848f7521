// Package snapshots takes, verifies, prunes and restores snapshots of the cluster's data. Package bootstrap chooses the
// boards that store them (the keepers), and the agent schedules them. The retention policy is in retention.go.
//
// # Where snapshots are stored
//
// backup.keepers boards store snapshots. Standbys are preferred, because a snapshot on a voter's card is lost with that
// voter's data. A fleet without standbys has no other place, and a single board needs a copy on another medium to have
// a backup at all. Keepers do not coordinate: each takes its own through etcd's client port at its own time, so two
// keepers with `every: 6h` yield one every three hours. Boards that cannot see each other choose more keepers.
//
// With backup.to, a board also copies each snapshot to a directory under its own name there, and prunes it by the same
// policy. All boards share one profile, but only some may have the medium. So a board with the medium is always a
// keeper, and a board without it warns only if it had it before, or if no board has one. A directory on the board's own
// file systems is refused, because it is most likely an empty mount point. One in memory, or on another partition of the
// board's own disks, gets copies that do not count as external. Only a child process touches the medium ([Courier]).
//
// # Taking and verifying
//
// The source is a follower, preferably this board's own member. Scheduled snapshots are limited to 8 MB/s; requested
// ones run at full speed. A partitioned member would deliver stale data without an error, so the current revision is
// first read from a quorum, and an older copy is rejected.
//
// The whole file is then read to compute etcd's hash of all keys, and every voter is asked for its hash at the same
// revision. A snapshot is verified if a majority reports the same hash and no voter reports another. If one differs,
// the snapshot is retained and `agent status` names the member. The first snapshot and every 28th is also restored and
// served briefly as a rehearsal, if the board has the memory. `agent snapshot rm` refuses only the last verified
// snapshot of a cluster. One that [Store.Verify] finds damaged is not verified any more.
//
// # Files
//
// snapshots/NUMBER-REVISION.db.gz is etcd's own format behind gzip, so it can be restored without Muster. Its metadata
// is in the .json beside it, which is written first. The uncompressed copy serves only for verification and is never
// synced, so a small one is deleted before it reaches the card.
//
// Revocations are stored outside etcd, so each snapshot gets a manifest before it is verified: the register of
// certificates without passwords, the fleet's name, its clusters and the public names of its secrets. The manifest is a
// bbolt bucket that etcd ignores, and the file's checksum is updated. Keys in the cluster would be visible to clients
// and could be deleted; a second file would get lost.
//
// # Snapshots before risky steps
//
// `agent restore` takes a snapshot first. `agent yield`, `recover` and `leave` need none, because they archive the
// whole data directory.
//
// Once all members run a newer minor version of etcd, the data changes so that the older version cannot read it. Every
// member therefore copies its stopped database before its newer etcd starts, also during an adoption
// ([Store.TakeStopped]). A keeper that copied from the running cluster could be too late, because the last member's
// restart triggers the change. The newest such snapshot stays until the next upgrade.
//
// # Restoring
//
// `agent restore` has a child process sort the snapshot's keys into a temporary file, compares them with the cluster's
// in order, and writes the differences as ordinary transactions. Clients see ordinary changes, and a restore can be
// limited to some keys. It cannot change many keys atomically, or restore users and roles. A new cluster, as `agent
// recover --from` makes, would instead stop service for seconds, break every watch and lose later writes. The
// comparison that the owner is shown is kept for the restore itself (restore_preview.go).
//
// Archived or external data has a log to apply, so a second etcd on loopback serves it, anew for each comparison.
// `agent salvage` streams the differences.
//
// With a revision in the order, the old keys come from the cluster's own history, and no second etcd is needed. All of
// them are read before the first write, so a compaction either stops the restore unchanged or does not affect it.
//
// A restore does not take a key from a live lease, and reports such keys instead. It lists its writes beside the undo
// snapshot, so that an undo changes only the keys that are still as the restore left them (restore_undo.go).
//
// Clients may write meanwhile. This order ensures that the undo snapshot has every value that a restore replaces:
//
//  1. Compare all keys at the revision whose differences the owner confirmed. Record each needed write with the key's
//     last modification revision (restore_plan.go).
//  2. Take the undo snapshot.
//  3. Apply each write only if its key still has that revision.
//  4. Compare again and list the keys that still differ: clients wrote or deleted those meanwhile. This is skipped
//     if the cluster's revision shows that only the restore has written.
//
// If a client compacts the history during step 1, the comparison continues at the current revision and skips keys
// written after the confirmed one. A key deleted in that time looks like any missing key and is restored; the undo
// snapshot has its deletion. A missing key is also restored if a client creates and deletes it between steps 1 and 3,
// because etcd has no condition for "absent throughout". No value is lost in either case.
package snapshots
