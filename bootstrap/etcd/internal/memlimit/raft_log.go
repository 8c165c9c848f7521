package memlimit

import (
	"fmt"
	"slices"
	"sync/atomic"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"

	"muster/bootstrap/etcd/internal/embedded"
)

// LogBound bounds the raft log by bytes. etcd counts only entries, trims at most once in 100 of them, and not at all
// from the start of a database transfer until 30 s after it (etcd v3.7.5 server/etcdserver/server.go, compactRaftLog).
//
// Each time a quarter of the budget has been applied, LogBound asks for a raft snapshot, which bounds the WAL that a
// start reads into memory, and drops the oldest entries beyond the budget. Small values never reach the budget.
type LogBound struct {
	Budget LogBudget
	// wanted is the server that is to take a raft snapshot; nil: none is due.
	wanted atomic.Pointer[etcdserver.EtcdServer]
	heard  atomic.Bool // ApplyingLine was logged
}

// ApplyingLine is logged at level debug by the goroutine that applies entries.
const ApplyingLine = "Applying entries"

// Watch returns the logger that the server must be started with. Only the goroutine that applies entries may call
// ForceSnapshot, which sets a plain field, and its log line is the only hook into that goroutine.
func (b *LogBound) Watch(lg *zap.Logger) *zap.Logger {
	return lg.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core { return snapshotCore{c, b} }))
}

type snapshotCore struct {
	zapcore.Core
	bound *LogBound
}

// Enabled admits debug lines only while ApplyingLine is awaited, because etcd formats more for them.
func (c snapshotCore) Enabled(l zapcore.Level) bool {
	return c.bound.wanted.Load() != nil || !c.bound.heard.Load() || c.Core.Enabled(l)
}

func (c snapshotCore) With(fields []zapcore.Field) zapcore.Core {
	return snapshotCore{c.Core.With(fields), c.bound}
}

func (c snapshotCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Message == ApplyingLine {
		c.bound.heard.Store(true)
		if s := c.bound.wanted.Swap(nil); s != nil {
			s.ForceSnapshot()
		}
	}
	return c.Core.Check(e, ce)
}

// Verify returns an error if s has applied an entry without ApplyingLine. A ready server has applied at least one.
func (b *LogBound) Verify(s *etcdserver.EtcdServer) error {
	if embedded.IsClosed(s.ReadyNotify()) && !b.heard.Load() {
		return fmt.Errorf("etcd does not log %q, which Muster needs to limit the memory used by the raft log",
			ApplyingLine)
	}
	return nil
}

// Run bounds the log of s until s stops.
func (b *LogBound) Run(s *etcdserver.EtcdServer, log embedded.RaftLog) {
	var counted, awaited uint64
	var fresh int64 // bytes applied since the last request for a snapshot
	for {
		entries := log.Between(counted, s.AppliedIndex())
		for _, e := range entries {
			counted, fresh = e.GetIndex(), fresh+int64(len(e.GetData()))
		}
		if fresh >= b.Budget.usual/4 {
			fresh = 0
			b.wanted.Store(s)
			trimLog(log, s, b.Budget)
		}
		// After a start or a received snapshot, the server's applied index lags behind the start of the log.
		first, _ := log.Storage.FirstIndex()
		awaited = max(awaited+1, counted+1, first)
		select {
		case <-s.ApplyWait(awaited):
		case <-s.StoppingNotify():
			return
		}
	}
}

// trimLog drops the oldest entries that exceed the budget.
func trimLog(l embedded.RaftLog, s *etcdserver.EtcdServer, budget LogBudget) {
	keep := budget.usual
	if l.Transfers.Load() > 0 {
		keep = budget.transfer
	}
	status, _ := embedded.RaftStatus() // the fork guard ends a server that has none
	snapshot, err := l.Storage.Snapshot()
	if err != nil {
		return
	}
	// Raft needs what follows its snapshot, and what it does not count as applied yet.
	cut := min(lastBeyond(l.Between(0, status.Applied), keep), snapshot.GetMetadata().GetIndex())
	if l.Storage.Compact(cut) != nil {
		return // nothing to drop
	}
	// Up to 512 messages of 1 MB wait for a slow follower, here or in its own memory, and keep their entries alive.
	// The report makes raft stop sending, and send the database instead.
	for id, follower := range status.Progress {
		if id != status.ID && follower.State == tracker.StateReplicate && follower.Match < cut {
			s.ReportUnreachable(id)
		}
	}
}

// lastBeyond returns the index of the newest entry that must go for the rest to fit into keep bytes; 0 if all fit.
func lastBeyond(entries []*raftpb.Entry, keep int64) uint64 {
	for _, entry := range slices.Backward(entries) {
		if keep -= int64(len(entry.GetData())); keep < 0 {
			return entry.GetIndex()
		}
	}
	return 0
}
