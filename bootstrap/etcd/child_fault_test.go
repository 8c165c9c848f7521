package etcd

import (
	"testing"

	"muster/bootstrap"
)

// TestCause: the words are those of real deaths; where the source is no death in
// these tests, the message is built as the named line of etcd builds it.
func TestFault(t *testing.T) {
	for _, row := range []struct {
		kind  ExitKind
		words string
		want  bootstrap.Fault
	}{
		{ExitUnknown, "", bootstrap.FaultNone},
		{ExitRequested, "", bootstrap.FaultNone},
		{ExitKilled, "peer became inactive", bootstrap.FaultNone},
		{ExitStopped, stoppedWords, bootstrap.FaultRemoved},
		{ExitDiverged, "found data inconsistency with peers", bootstrap.FaultDiverged},
		{ExitForeignIDs, "member ID is 1, computed was 2", bootstrap.FaultNone},
		// Something that is no child at all.
		{ExitOther, "tee: disk: No space left on device", bootstrap.FaultNone},

		{ExitFatal, "failed to commit tx: write /data/member/snap/db: no space left on device", bootstrap.FaultFull},
		{ExitFatal, "failed to save Raft hard state and entries: write /data/member/wal/0.tmp: no space left on device",
			bootstrap.FaultFull},
		{ExitStartError, "cannot access data directory: mkdir /data: disk quota exceeded", bootstrap.FaultFull},
		{ExitStartError, "cannot access data directory: open /data/.touch: read-only file system",
			bootstrap.FaultReadOnly},
		{ExitFatal, "failed to commit tx: fdatasync: input/output error", bootstrap.FaultIO},
		// It names the checksum's file, but could not read it.
		{ExitFatal, "failed to read WAL, cannot be repaired: read /data/member/wal/0.wal: input/output error",
			bootstrap.FaultIO},
		{ExitStartError, "listen tcp 10.0.0.1:2380: bind: address already in use", bootstrap.FaultPort},
		{ExitStartError, "listen tcp 10.0.0.1:2380: bind: cannot assign requested address", bootstrap.FaultNone},

		{ExitStartError, "walpb: crc mismatch: in file '0.wal' at position: 2544", bootstrap.FaultDamaged},
		{ExitFatal, "failed to read WAL, cannot be repaired: walpb: crc mismatch", bootstrap.FaultDamaged},
		{ExitFatal, "failed to read WAL, cannot be repaired: open /data/member/wal/0.wal: permission denied",
			bootstrap.FaultNone},
		{ExitFatal, "failed to open WAL: wal: file not found", bootstrap.FaultDamaged},
		{ExitPanic, "tocommit(508) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?",
			bootstrap.FaultDamaged},
		{ExitPanic, "panic: need non-empty snapshot", bootstrap.FaultDamaged},
		{ExitPanic, "entry 17 conflict with committed entry [committed(20)]", bootstrap.FaultConflict},
		{ExitPanic, "invalid downgrade; server version is lower than determined cluster version",
			bootstrap.FaultDowngrade},
		{ExitPanic, "18e5cb4824a28f0d state.commit 20 is out of range [5, 12]", bootstrap.FaultDamaged},
		{ExitPanic, "failed to open database: invalid database", bootstrap.FaultDamaged},
		{ExitPanic, "failed to open database: open /data/member/snap/db: permission denied", bootstrap.FaultNone},
		{ExitPanic, "panic: assertion failed: Page expected to be: 128, but self identifies as 0",
			bootstrap.FaultDamaged},
		{ExitPanic, "panic: freepages: failed to get all reachable pages (page 3: multiple references)",
			bootstrap.FaultDamaged},
		{ExitPanic, "unexpected fault address 0x7f3a5c402000", bootstrap.FaultDamaged},
		{ExitPanic, "failed to recover v3 backend from snapshot: failed to find database snapshot file (snap: " +
			"snapshot file doesn't exist)", bootstrap.FaultDamaged},

		{ExitPanic, "fatal error: out of memory", bootstrap.FaultNone},
		{ExitStartError, "cannot fetch cluster info from peer urls: could not retrieve cluster information from the " +
			"given URLs", bootstrap.FaultNone},
		{ExitStartError, "error validating peerURLs: member count is unequal", bootstrap.FaultNone},
		{ExitStartError, "stopped", bootstrap.FaultNone},
	} {
		if got := (Exit{Kind: row.kind, LastWords: row.words}).Fault(); got != row.want {
			t.Errorf("%v, %q: %v, want %v", row.kind, row.words, got, row.want)
		}
	}
}
