package etcd

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"go.etcd.io/etcd/server/v3/embed"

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
	// peaceAfter is how long a follower must be ready, and its list as it is.
	peaceAfter = 10 * time.Second
)

// pollServer tells of a running server what its parent has to know: the member list when it is not as told any more,
// how far it has applied its log, and, once ready is closed, what a leader sees of its peers, whether access control
// shuts the agent out, how large the database is and how fast the disk. One timer for all. It ends with ctx or the
// server.
func pollServer(ctx context.Context, c Config, e *embed.Etcd, clients *clientConns, load *loadWatch, h hooks,
	told []Member, ready <-chan struct{}, r *reporter) {
	members, peers := lists{told}, newVitals(time.Duration(e.Config().ElectionMs)*time.Millisecond)
	log, access, disk := applied{}, newAccess(c), newWriteStats(c.WritesEvery)
	lagging := catchUpWatch{dir: c.Dir}
	space := newSpaceWatch(c.Dir, quota(c.QuotaBytes, strconv.IntSize), r)
	link := congestionWatch{peerURL: cmp.Or(c.ListenPeerURL, c.PeerURL), log: h.Log}
	every := pollEvery
	timer := time.NewTimer(every)
	defer timer.Stop()
	unrest := time.Now()
	changed := e.Server.LeaderChangedNotify()
	for {
		h.verify()
		var glance <-chan time.Time
		if peers.awaitsLearner() {
			glance = time.After(pollLearner)
		}
		select {
		case <-glance:
			peers.glance(e.Server, r)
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
		log.look(every, e.Server, r)
		h.history.look(e.Server, r)
		lagging.look(e.Server, r)
		every = pollEvery
		timer.Reset(every)
		if members.look(e.Server, r) {
			unrest = time.Now()
		}
		if !embedded.IsClosed(ready) {
			unrest = time.Now()
			continue
		}
		peers.look(e.Server, r)
		link.look(e.Server, peers.told, r)
		space.look(e.Server, r, load.look(r))
		access.look(e.Server, r)
		disk.look(r)
		clients.look()
		changed = e.Server.LeaderChangedNotify() // before the look at who leads
		leader := e.Server.Leader()
		if leader != 0 && leader != e.Server.MemberID() && time.Since(unrest) > peaceAfter {
			every = pollFollower
			timer.Reset(every)
		}
	}
}
