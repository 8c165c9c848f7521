package etcd

import (
	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/storage/datadir"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/datafile"
	"muster/bootstrap/etcd/internal/forkguard"
)

// historyWatch reports the history of a running server when it enters another era. Clusters that never start without
// witnesses never read their log here.
type historyWatch struct {
	guard *forkguard.Guard
	dir   string

	reported uint64 // the era of the last committed entry that was reported
	scanned  uint64 // the leader's term at the last read of the log
	revision int64  // the last one that was seen before the era changed
}

func (w *historyWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	// In this order: a revision that is read before a term of the old era belongs to that era.
	revision, applied := s.KV().Rev(), bootstrap.LogPosition{Term: s.Term()}
	applied.Index = s.AppliedIndex()
	term, leads := w.guard.LastLeader()
	era := bootstrap.Era(term)
	if term == 0 || era == w.reported || bootstrap.Era(applied.Term) != era {
		w.revision = revision
	}
	if term == 0 || era == w.reported || !leads && term == w.scanned {
		return
	}
	log, err := datafile.ReadLog(datadir.ToWALDir(w.dir))
	if err != nil || log.End.Index == 0 {
		return // the next poll reads it again
	}
	h := log.History(applied.Index)
	for i, b := range h.Branches {
		if b.Era == era && bootstrap.Era(b.From.Term) == w.reported {
			h.Branches[i].Revision = w.revision
		}
	}
	if w.scanned = term; bootstrap.Era(h.Commit.Term) == era {
		w.reported = era
	}
	r.send(message{Event: EventHistory, History: h})
}
