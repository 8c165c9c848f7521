package embedded

import (
	"math"
	"sync/atomic"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
)

// RaftLog is a server's log in memory.
type RaftLog struct {
	Storage   *raft.MemoryStorage
	Transfers *atomic.Int64 // of the database, under way or ended within 30 s
}

// Between returns the stored entries after one index, up to another. Those that are not committed may be replaced
// later.
func (l RaftLog) Between(after, upTo uint64) []*raftpb.Entry {
	first, _ := l.Storage.FirstIndex() // MemoryStorage never fails here
	last, _ := l.Storage.LastIndex()
	from, to := max(after+1, first), min(upTo, last)
	if from > to {
		return nil
	}
	// An error means that etcd has just dropped these entries itself.
	entries, _ := l.Storage.Entries(from, to+1, math.MaxUint64)
	return entries
}
