package etcd

import (
	"cmp"
	"context"
	"math"
	"os"
	"os/signal"
	"syscall"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/server/v3/etcdserver/api/rafthttp"
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
	"muster/bootstrap/etcd/internal/tcpsock"
	"muster/internal/linux"
)

// congestionWindow is how long a commit must be awaited before the rate of the leader's streams is trusted.
const congestionWindow = 750 * time.Millisecond

// sendQueues is one sample of a leader that awaits a commit.
type sendQueues struct {
	at      time.Time
	commit  uint64
	backlog int            // the bytes of the entries that are not committed
	spare   int            // how many of the followers that are heard a quorum can do without
	acked   map[int]uint64 // by socket: bytes that the peer has acknowledged, where more wait to be sent
}

// congested reports whether the network keeps the newest entry from a quorum for longer than a client's request may
// take. Heartbeats travel on other connections and still arrive, so raft elects no other leader.
func congested(before, now sendQueues, requestTimeout time.Duration) bool {
	slow := 0
	for socket, acked := range now.acked {
		if earlier, waited := before.acked[socket]; waited && acked >= earlier &&
			float64(acked-earlier)/now.at.Sub(before.at).Seconds()*requestTimeout.Seconds() < float64(now.backlog) {
			slow++
		}
	}
	return slow > now.spare
}

// spareFollowers returns how many more followers a quorum can do without. One that is not heard has no stream to
// measure.
func spareFollowers(members []bootstrap.Progress) int {
	voters, heard := 0, 0
	for _, m := range members {
		if !m.Learner {
			if voters++; m.Active {
				heard++
			}
		}
	}
	return max(heard-(voters/2+1), 0)
}

// congestionWatch reports whether a leader's link is too slow for the log.
type congestionWatch struct {
	peerURL  string
	log      embedded.RaftLog
	commit   uint64     // at the last poll
	first    sendQueues // the beginning of the present window; zero: no commit is awaited
	reported bool
}

func (w *congestionWatch) poll(s *etcdserver.EtcdServer, members []bootstrap.Progress, r *reporter) {
	is := false
	switch now, waits := w.queues(s, members); {
	case !waits:
		w.first = sendQueues{}
	case w.first.at.IsZero() || w.first.commit != now.commit:
		w.first = now
	case now.at.Sub(w.first.at) < congestionWindow:
		is = w.reported
	default:
		is, w.first = congested(w.first, now, s.Cfg.ReqTimeout()), now
	}
	if is != w.reported {
		w.reported = is
		r.send(message{Event: EventCongestion, Congested: is})
	}
}

// queues looks at the sockets only if the server leads, has an entry to commit, and has committed none since the last
// poll.
func (w *congestionWatch) queues(s *etcdserver.EtcdServer, members []bootstrap.Progress) (q sendQueues, waits bool) {
	before := w.commit
	if w.commit = s.CommittedIndex(); s.Leader() != s.MemberID() || w.commit != before {
		return q, false
	}
	// All of them count: a small entry waits for the large ones before it, and for those in its message.
	open := w.log.Between(w.commit, math.MaxUint64)
	if len(open) == 0 {
		return q, false
	}
	// A follower opens the connections over which it receives entries.
	sockets, err := tcpsock.At(w.peerURL)
	if err != nil {
		return q, false
	}
	q = sendQueues{at: time.Now(), commit: w.commit, spare: spareFollowers(members), acked: map[int]uint64{}}
	for _, e := range open {
		q.backlog += len(e.GetData())
	}
	for fd := range sockets {
		if unsent, acked, err := linux.SendQueue(fd); err == nil && unsent > 0 {
			q.acked[fd] = acked
		}
	}
	return q, true
}

// stepDownSignal asks a child to give up leadership.
const stepDownSignal = syscall.SIGUSR2

// StepDown has the child give up leadership, and does not wait for it.
func (c *Child) StepDown() error { return c.cmd.Process.Signal(stepDownSignal) }

// stepDownOnRequest serves [Child.StepDown] until ctx ends.
//
// MoveLeader would first bring the successor's log up to date, over the link that is too slow for that. So the follower
// is only told to campaign, as at the end of a transfer. An election is always safe: entries that it drops were never
// committed (raft v3.7.0 raft.go, stepFollower; etcd v3.7.5 server/etcdserver/server.go, MoveLeader).
func stepDownOnRequest(ctx context.Context, transport rafthttp.Transporter) {
	asked := make(chan os.Signal, 1)
	signal.Notify(asked, stepDownSignal)
	for {
		select {
		case <-ctx.Done():
			return
		case <-asked:
		}
		status, _ := embedded.RaftStatus()
		if to := successor(status); to != 0 {
			transport.Send([]*raftpb.Message{{Type: raftpb.MsgTimeoutNow.Enum(), From: &status.ID, To: &to,
				Term: new(status.GetTerm())}})
		}
	}
}

// successor returns the voter with the longest log, which the others would elect. It is 0 unless the server leads.
func successor(status raft.Status) (best uint64) {
	for id, p := range status.Progress {
		if id != status.ID && !p.IsLearner &&
			(best == 0 || cmp.Or(cmp.Compare(p.Match, status.Progress[best].Match), cmp.Compare(id, best)) > 0) {
			best = id
		}
	}
	return best
}
