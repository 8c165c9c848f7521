package etcd

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"sync/atomic"

	"go.etcd.io/etcd/pkg/v3/wait"
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"go.uber.org/zap"
	"go.uber.org/zap/zapcore"
)

// logBound bounds the raft log by bytes. etcd counts only entries, trims at most once in 100 of them, and not at all
// from the start of a database transfer until 30 s after it (etcd v3.7.3 server/etcdserver/server.go, compactRaftLog).
//
// Each time a quarter of the budget has been applied, logBound asks for a raft snapshot, which bounds the WAL that a
// start reads into memory, and drops the oldest entries beyond the budget. Small values never reach the budget.
type logBound struct {
	budget logBudget
	// wanted is the server that is to take a raft snapshot; nil: none is due.
	wanted atomic.Pointer[etcdserver.EtcdServer]
}

// applyingLine is logged at level debug by the goroutine that applies entries.
const applyingLine = "Applying entries"

// watch returns the logger that the server must be started with. Only the goroutine that applies entries may call
// ForceSnapshot, which sets a plain field, and its log line is the only hook into that goroutine.
func (b *logBound) watch(lg *zap.Logger) *zap.Logger {
	return lg.WithOptions(zap.WrapCore(func(c zapcore.Core) zapcore.Core { return snapshotCore{c, b} }))
}

type snapshotCore struct {
	zapcore.Core
	bound *logBound
}

// Enabled admits debug lines only while a snapshot is due, because etcd formats more for them.
func (c snapshotCore) Enabled(l zapcore.Level) bool {
	return c.bound.wanted.Load() != nil || c.Core.Enabled(l)
}

func (c snapshotCore) With(fields []zapcore.Field) zapcore.Core {
	return snapshotCore{c.Core.With(fields), c.bound}
}

func (c snapshotCore) Check(e zapcore.Entry, ce *zapcore.CheckedEntry) *zapcore.CheckedEntry {
	if e.Message == applyingLine {
		if s := c.bound.wanted.Swap(nil); s != nil {
			s.ForceSnapshot()
		}
	}
	return c.Core.Check(e, ce)
}

// start bounds the log of s until s stops.
func (b *logBound) start(s *etcdserver.EtcdServer) error {
	log, err := raftLogOf(s)
	if err == nil {
		go b.run(s, log)
	}
	return err
}

func (b *logBound) run(s *etcdserver.EtcdServer, log raftLog) {
	var counted, awaited uint64
	var fresh int64 // bytes applied since the last request for a snapshot
	for {
		entries := log.between(counted, s.AppliedIndex())
		for _, e := range entries {
			counted, fresh = e.GetIndex(), fresh+int64(len(e.GetData()))
		}
		if fresh >= b.budget.usual/4 {
			fresh = 0
			b.wanted.Store(s)
			log.trim(b.budget)
		}
		// After a start or a received snapshot, the server's applied index lags behind the start of the log.
		first, _ := log.storage.FirstIndex()
		awaited = max(awaited+1, counted+1, first)
		select {
		case <-log.applied.Wait(awaited):
		case <-s.StoppingNotify():
			return
		}
	}
}

// raftLog holds the parts of a server that it does not export. Each is set before the server starts, and is safe for
// concurrent use.
type raftLog struct {
	storage   *raft.MemoryStorage
	node      raft.Node
	applied   wait.WaitTime
	transfers *atomic.Int64 // of the database, under way or ended within 30 s
}

func raftLogOf(s *etcdserver.EtcdServer) (raftLog, error) {
	storage, errStorage := serverField[*raft.MemoryStorage](s, "r", "raftStorage")
	node, errNode := serverField[raft.Node](s, "r", "Node")
	applied, errApplied := serverField[wait.WaitTime](s, "applyWait")
	transfers, errTransfers := serverField[atomic.Int64](s, "inflightSnapshots")
	if err := errors.Join(errStorage, errNode, errApplied, errTransfers); err != nil {
		return raftLog{}, err
	}
	return raftLog{*storage, *node, *applied, transfers}, nil
}

// serverField returns the address of an unexported field of s, after checking its type.
func serverField[T any](s *etcdserver.EtcdServer, path ...string) (*T, error) {
	v := reflect.ValueOf(s).Elem()
	for _, name := range path {
		if v.Kind() == reflect.Struct {
			v = v.FieldByName(name)
		}
	}
	if want := reflect.TypeFor[T](); !v.IsValid() || v.Type() != want {
		return nil, fmt.Errorf("etcd's server has no field %v of type %v", path, want)
	}
	return (*T)(v.Addr().UnsafePointer()), nil
}

// between returns the stored entries after one index, up to another that must be committed.
func (l raftLog) between(after, upTo uint64) []*raftpb.Entry {
	first, _ := l.storage.FirstIndex() // MemoryStorage never fails here
	last, _ := l.storage.LastIndex()
	from, to := max(after+1, first), min(upTo, last)
	if from > to {
		return nil
	}
	// An error means that etcd has just dropped these entries itself.
	entries, _ := l.storage.Entries(from, to+1, math.MaxUint64)
	return entries
}

// trim drops the oldest entries that exceed the budget.
func (l raftLog) trim(budget logBudget) {
	keep := budget.usual
	if l.transfers.Load() > 0 {
		keep = budget.transfer
	}
	status := l.node.Status()
	snapshot, err := l.storage.Snapshot()
	if err != nil {
		return
	}
	// Raft needs what follows its snapshot, and what it does not count as applied yet.
	cut := min(lastBeyond(l.between(0, status.Applied), keep), snapshot.GetMetadata().GetIndex())
	if l.storage.Compact(cut) != nil {
		return // nothing to drop
	}
	// Up to 512 messages of 1 MB wait for a slow follower, here or in its own memory, and keep their entries alive.
	// The report makes raft stop sending, and send the database instead.
	for id, follower := range status.Progress {
		if id != status.ID && follower.State == tracker.StateReplicate && follower.Match < cut {
			l.node.ReportUnreachable(id)
		}
	}
}

// lastBeyond returns the index of the newest entry that must go for the rest to fit into keep bytes; 0 if all fit.
func lastBeyond(entries []*raftpb.Entry, keep int64) uint64 {
	for i := len(entries) - 1; i >= 0; i-- {
		if keep -= int64(len(entries[i].GetData())); keep < 0 {
			return entries[i].GetIndex()
		}
	}
	return 0
}
