package etcd

import (
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// appliedEvery is how often a server is asked how far it has applied its log.
const appliedEvery = 5 * time.Second

// appliedWatch tells how far a server has applied its log, as of one look ago, and only when
// it is further than was told. What is told is on this board's disk: others hold the disk
// against it. A leader applies what the others have on disk before its own has it (etcd
// v3.7.5 server/etcdserver/raft.go, start), and on a card that stalls that takes longer
// than any time to wait. So it is told only when raft has had it saved, too.
type appliedWatch struct {
	waited   time.Duration // since the last poll, as polls count it
	seen     bootstrap.LogPosition
	reported bootstrap.LogPosition
}

func (a *appliedWatch) poll(waited time.Duration, s *etcdserver.EtcdServer, r *reporter) {
	if !a.due(waited) {
		return
	}
	// In this order: the term of an earlier entry says less, and that of a later one
	// too much. Both are 0 until an entry was applied since the start.
	now := bootstrap.LogPosition{Term: s.Term()}
	now.Index = s.AppliedIndex()
	if position, news := a.observe(now, syncedIndex()); news {
		r.send(message{Event: EventPosition, Position: position})
	}
}

// due counts the time between two polls, and says whether it is time to look.
func (a *appliedWatch) due(waited time.Duration) bool {
	a.waited += waited
	if a.waited < appliedEvery {
		return false
	}
	a.waited = 0
	return true
}

// observe takes one sample, and returns a report if one is due. saved is the last
// committed entry that is on disk.
func (a *appliedWatch) observe(now bootstrap.LogPosition, saved uint64) (position bootstrap.LogPosition, news bool) {
	position, a.seen = a.seen, now
	if position.Index == 0 || position == a.reported || position.Index > saved {
		return bootstrap.LogPosition{}, false
	}
	a.reported = position
	return position, true
}

// syncedIndex is the last committed entry that the server has on disk, 0 if that is not
// known: raft counts as applied what was handed out before its last Advance, and etcd
// calls that when the log is synced.
func syncedIndex() uint64 {
	status, _ := embedded.RaftStatus()
	return status.Applied
}
