// Package snapshots takes, verifies, prunes and restores snapshots of the cluster's data. Replication does not protect
// against a mistaken delete or the loss of all voters, and snapshots cover those cases. Each one is verified when it is
// taken, so that a bad backup is found before it is needed.
//
// Package bootstrap chooses the boards that store snapshots (the keepers), and agent/internal/backup schedules them.
// The retention policy is in retention.go.
//
// # Where snapshots are stored
//
// backup.keepers sets how many boards store snapshots. Standbys are preferred, because a snapshot on a voter's disk is
// lost together with that voter's data. A fleet without standbys has to use voters, and a single board has no real
// backup without an external copy. Keepers do not coordinate. Each takes its own snapshots through etcd's client port
// at its own time, so two keepers with `every: 6h` produce one every three hours. Boards that cannot see each other
// choose additional keepers.
//
// With backup.to, a board also copies each snapshot to a subdirectory with its own name, and prunes the copies by the
// same policy. All boards share one profile, but only some may have the medium attached. So a board with the medium is
// always a keeper. A board without it warns only if it had the medium before, or if no board has one.
//
// A directory on the board's own file systems is refused, because it is most likely an empty mount point. A directory
// in memory, or on another partition of the board's own disks, gets copies, but they do not count as external. Only a
// child process touches the medium ([Courier]).
//
// # Taking and verifying
//
// The source is a follower, preferably this board's own member. Scheduled snapshots are limited to 8 MB/s; requested
// ones run at full speed. A partitioned member would deliver stale data without an error, so the current revision is
// first read from a quorum, and an older copy is rejected.
//
// The whole file is then read to compute etcd's hash of all keys, and every voter is asked for its hash at the same
// revision. A snapshot is verified if a majority reports the same hash and no voter reports a different one. If one
// differs, the snapshot is kept and `agent status` names the member. As a test, the first snapshot and every 28th are
// also restored and served briefly, if the board has enough memory. `agent snapshot rm` refuses only to remove a
// cluster's last verified snapshot. A snapshot that [Store.Verify] finds damaged no longer counts as verified.
//
// # Files
//
// snapshots/NUMBER-REVISION.db.gz is etcd's own format, compressed with gzip, so it can be restored without Muster. Its
// metadata is in the .json file beside it, which is written first. The uncompressed copy is needed only for
// verification and is never synced, so a small one is deleted before it reaches the disk.
//
// Revocations and settings are stored outside etcd, so each snapshot gets a [Manifest] before it is verified. It has the
// register of certificates without passwords, the settings that a rollout can change, the fleet's name, its clusters
// and the public names of its secrets. The manifest is a bbolt bucket that etcd ignores, and the file's checksum is
// updated. Keys in the cluster would be visible to clients and could be deleted, and a second file would get lost.
//
// A keeper takes an extra snapshot soon after the manifest has changed. Such a snapshot stays only until the next one,
// and the retention policy does not count it. Scheduled, requested and safety snapshots ([control.SnapshotKind]) are
// numbered and retained separately, on the board and on the medium. Only a scheduled one postpones the schedule.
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
// `agent restore` writes old keys into the running cluster as ordinary transactions. Clients see ordinary changes, and
// a restore can be limited to some keys. In return, it cannot change many keys atomically, or restore users and roles.
// Creating a new cluster, as `agent recover --from` does, would stop service for seconds, break every watch and lose
// later writes.
//
// A child process sorts the snapshot's keys into a temporary file. They are compared with the cluster's keys in order,
// and only the differences are written. The comparison that the operator confirms is reused for the restore itself
// (restore_preview.go).
//
// An archived or external data directory has a log that must be applied first, so a second etcd is started on loopback
// for each comparison. `agent salvage` streams the differences.
//
// If the request names a revision, the old keys come from the cluster's own history, and no second etcd is needed. They
// are all read before the first write, so a compaction either stops the restore before it has changed anything, or does
// not affect it.
//
// A restore does not take a key from a live lease, and reports such keys instead. It lists its writes beside the undo
// snapshot, so that an undo changes only the keys that are still as the restore left them (restore_undo.go).
//
// Clients may write meanwhile. This order ensures that the undo snapshot has every value that a restore replaces:
//
//  1. Compare all keys at the revision whose differences the operator confirmed. Record each needed write with the
//     key's last modification revision (restore_plan.go).
//  2. Take the undo snapshot.
//  3. Apply each write only if its key still has that revision. A few transactions overlap (restore_commit.go).
//  4. Compare again and list the keys that still differ: clients wrote or deleted those meanwhile. This reads only
//     the values that clients wrote, and is skipped if the cluster's revision shows that only the restore has written.
//
// If a client compacts the history during step 1, the comparison continues at the current revision and skips keys
// written after the confirmed one. A key deleted in that time looks like any missing key and is restored; the undo
// snapshot has its deletion. A missing key is also restored if a client creates and deletes it between steps 1 and 3,
// because etcd has no condition for "absent throughout". No value is lost in either case.
package snapshots
