package etcd

import (
	"strings"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/etcdlog"
	"muster/bootstrap/etcd/internal/memlimit"
)

// Fault is what an end tells of the board, by its kind and by etcd's words. It is FaultNone if there is nothing
// particular to do about it.
func (e Exit) Fault() bootstrap.Fault {
	if e.OutOfMemory {
		return bootstrap.FaultMemory
	}
	switch e.Kind {
	case ExitStopped:
		return bootstrap.FaultRemoved
	case ExitDiverged:
		return bootstrap.FaultDiverged
	case ExitUnverified:
		return bootstrap.FaultUnverified
	case ExitFatal, ExitPanic, ExitStartError:
		if e.Starting && etcdlog.ContainsAny(boundsWords, e.LastWords) {
			return bootstrap.FaultDamaged
		}
		return faultOf(e.LastWords)
	default:
		return bootstrap.FaultNone
	}
}

func faultOf(words string) bootstrap.Fault {
	// The system's words come first: what could not be read or written is not
	// damaged for that.
	for _, c := range systemWords {
		if strings.Contains(words, c.words) {
			return c.fault
		}
	}
	if strings.Contains(words, conflictWords) {
		return bootstrap.FaultConflict
	}
	if strings.Contains(words, downgradeWords) {
		return bootstrap.FaultDowngrade
	}
	if etcdlog.ContainsAny(damageWords, words) {
		return bootstrap.FaultDamaged
	}
	return bootstrap.FaultNone
}

// systemWords are the texts of errno values in Go's package syscall.
var systemWords = []struct {
	words string
	fault bootstrap.Fault
}{
	{"no space left on device", bootstrap.FaultFull},   // ENOSPC
	{"disk quota exceeded", bootstrap.FaultFull},       // EDQUOT
	{"file too large", bootstrap.FaultFull},            // EFBIG
	{"read-only file system", bootstrap.FaultReadOnly}, // EROFS
	{"input/output error", bootstrap.FaultIO},          // EIO
	{"address already in use", bootstrap.FaultPort},    // EADDRINUSE
}

// conflictWords are raft's (raft v3.7.0 log.go, maybeAppend): two members have committed
// different entries in one place. The log is whole, and may be the only one that is
// right.
const conflictWords = "conflict with committed entry"

// downgradeWords are the panic of a member that learns of a newer cluster version from its log, before the database
// has that version (etcd v3.7.5 server/etcdserver/version/downgrade.go).
const downgradeWords = "invalid downgrade; server version is lower"

// boundsWords are the Go runtime's, when bbolt follows a size or an offset with a flipped bit.
var boundsWords = []string{"runtime error: slice bounds out of range", "runtime error: index out of range"}

// damageWords are what etcd v3.7.5, raft v3.7.0 and bbolt v1.5.1 say when what
// they read cannot be right. Words that a full disk, missing rights or another
// version of etcd could explain are not among them: good data would be archived.
var damageWords = []string{
	// The log: server/storage/wal, wal/walpb, etcdserver/api/snap.
	"crc mismatch",
	"cannot be repaired: unexpected EOF",
	"wal: conflicting metadata found",
	"wal: file not found",
	"wal: snapshot mismatch",
	"wal: snapshot not found",
	"wal: slice bounds out of range",
	"wal: max entry size limit exceeded",
	"proto: cannot parse invalid wire-format data",
	// The database belongs to another place of the log.
	"failed to find database snapshot file",
	"snap: snapshot file doesn't exist",
	// raft: log.go, raft.go, storage.go. The log lost what others remember of it,
	// or is that of a fork.
	"tocommit(",
	"is out of range [prevApplied(",
	"state.commit ",
	"need non-empty snapshot",
	"missing log entry [last:",
	// bbolt: errors, internal/common/page.go, cursor.go, db.go, freelist.
	"invalid database",
	"checksum error",
	"file size too small",
	"assertion failed:",
	"invalid page type",
	"unexpected page type",
	"invalid freelist page",
	"invalid meta pages",
	"freepages: failed to get all reachable pages",
	"above high water mark",
	"misplaced bucket header",
	"unexpected bucket header flag",
	"inline bucket non-zero page access",
	"detected duplicated free",
	"detected overlapped free",
	"already freed",
	// The Go runtime's first line about SIGBUS: the database is mapped into memory
	// and shorter than it says, or a page of it cannot be read any more.
	"unexpected fault address",
	// The database's content: server/storage/schema, mvcc.
	"couldn't read members from backend",
	"failed to unmarshal mvccpb.KeyValue",
	"invalid separator in bucket key",
	"invalid revision length",
	"negative revision: main=",
	"lease ID must be 8-byte",
	"failed to Unmarshal lease proto item",
	"failed to unmarshal 'authpb.",
	"failed to parse member id from key",
	"Cannot unmarshal confState json",
	memlimit.RunawayMessage,
}
