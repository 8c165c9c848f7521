package etcd

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"strconv"
	"sync"
	"time"

	"go.etcd.io/etcd/server/v3/embed"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// How often a server is asked for what it tells nobody by itself. A follower knows
// nothing of its peers, and after its start its list changes with the membership
// alone: in peace it is asked seldom, because an idle board pays for being woken.
const (
	pollEvery    = 250 * time.Millisecond
	pollFollower = time.Second
	// pollLearner is how often a leader looks at raft alone while a promotion waits for a learner to catch up.
	pollLearner = 25 * time.Millisecond
	// settledAfter is how long a follower must be ready, and its list as it is.
	settledAfter = 10 * time.Second
)

// pollServer tells of a running server what its parent has to know: the member list when it is not as told any more,
// how far it has applied its log, and, once ready is closed, what a leader sees of its peers, whether access control
// shuts the agent out, how large the database is and how fast the disk. One timer for all. It ends with ctx or the
// server.
func pollServer(ctx context.Context, c Config, e *embed.Etcd, clients *clientConns, load *loadWatch, h hooks,
	told []Member, ready <-chan struct{}, r *reporter) {
	members, peers := memberListWatch{told}, newProgressWatch(time.Duration(e.Config().ElectionMs)*time.Millisecond)
	log, access, disk := appliedWatch{}, newAccessWatch(c), newWriteStats(c.WritesEvery)
	lagging := catchUpWatch{dir: c.Dir}
	space := newSpaceWatch(c.Dir, quota(c.QuotaBytes, strconv.IntSize), h.pages, r)
	link := congestionWatch{peerURL: cmp.Or(c.ListenPeerURL, c.PeerURL), log: h.Log}
	every := pollEvery
	timer := time.NewTimer(every)
	defer timer.Stop()
	lastChange := time.Now()
	changed := e.Server.LeaderChangedNotify()
	for {
		h.verify()
		var glance <-chan time.Time
		if peers.awaitsLearner() {
			glance = time.After(pollLearner)
		}
		select {
		case <-glance:
			peers.pollLearners(e.Server, r)
			continue
		case <-ctx.Done():
			return
		case <-e.Server.StoppingNotify():
			return
		case <-changed:
			// It may lead now, and counts by quick polls then.
			changed = e.Server.LeaderChangedNotify()
			every = pollEvery
			timer.Reset(every)
			continue
		case <-timer.C:
		}
		log.poll(every, e.Server, r)
		h.history.poll(e.Server, r)
		lagging.poll(e.Server, r)
		every = pollEvery
		timer.Reset(every)
		if members.poll(e.Server, r) {
			lastChange = time.Now()
		}
		if !embedded.IsClosed(ready) {
			lastChange = time.Now()
			continue
		}
		peers.poll(e.Server, r)
		link.poll(e.Server, peers.reported, r)
		space.poll(e.Server, r, load.poll(r))
		access.poll(e.Server, r)
		disk.poll(r)
		clients.poll()
		changed = e.Server.LeaderChangedNotify() // before the look at who leads
		leader := e.Server.Leader()
		if leader != 0 && leader != e.Server.MemberID() && time.Since(lastChange) > settledAfter {
			every = pollFollower
			timer.Reset(every)
		}
	}
}

// message is one line of the child's standard output.
type message struct {
	Event     EventKind             `json:"event"`
	Member    string                `json:"member,omitempty"`
	Cluster   string                `json:"cluster,omitempty"`
	Members   []Member              `json:"members,omitempty"`
	Progress  []bootstrap.Progress  `json:"progress,omitempty"`
	Position  bootstrap.LogPosition `json:"mark,omitzero"`
	History   bootstrap.History     `json:"history,omitzero"`
	ShutOut   bool                  `json:"shut_out,omitempty"`
	Used      int                   `json:"used,omitempty"`
	Written   int64                 `json:"written,omitempty"`
	CatchUp   bootstrap.CatchUp     `json:"catch_up,omitzero"`
	Waits     bool                  `json:"waits,omitempty"`
	Why       string                `json:"why,omitempty"`
	Stack     string                `json:"stack,omitempty"`
	Congested bool                  `json:"congested,omitempty"`
	Found     *jobResult            `json:"found,omitempty"`

	AccessDuty bootstrap.AccessDuty `json:"access_duty,omitzero"`

	Space   bootstrap.LocalSpace `json:"space,omitzero"`
	Alarmed bool                 `json:"alarmed,omitempty"`
	Load    bootstrap.Load       `json:"load,omitzero"`
}

// reporter writes messages; etcd's goroutines use it too, from the fatal hooks.
type reporter struct {
	mu  sync.Mutex
	out io.Writer
}

func (r *reporter) send(m message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	// Nobody is there to be told of a failure: the reader is the parent, and the
	// end of standard input tells of its death.
	_ = json.NewEncoder(r.out).Encode(m)
}

func (r *reporter) stopped(code int, why string) int {
	r.send(message{Event: EventStopped, Why: why})
	return code
}
