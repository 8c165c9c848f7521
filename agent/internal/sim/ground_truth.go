package sim

import (
	"maps"
	"math/bits"
	"slices"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

const (
	// timeToKnow is how long a board's words may lag behind the world. Gossip misses a board within 7 s, and the loop
	// and the reads of etcd take the rest. Time in which gossip is lost or late does not count.
	timeToKnow = 10 * time.Second
	// timeToKnowPath is how long a path between two running members may be blocked before it counts: a round of probes
	// (20 s), their timeout (5 s), and the time for which a port must fail (15 s). timeToKnow comes on top.
	timeToKnowPath = 40 * time.Second
	// requestTime is how long a fleet may work on requests, without reaching another board, before they count as stuck.
	// Time without a quorum does not count, because requests rightly wait then.
	requestTime = 3 * time.Minute
)

// boardSet has one bit for each board.
type boardSet uint64

func (s boardSet) has(b *board) bool { return s>>b.n&1 == 1 }

// reality is what is so of one cluster at one moment. No board knows it.
type reality struct {
	cluster      string
	at           time.Duration // by chronicle.clock
	voters       int
	margin       int      // any so many voters can fail; below 0: there is no quorum
	writes       boardSet // the boards whose clients can write
	inReach      boardSet // the boards that reach a quorum of voters that are on, and can read their sound data
	fit          boardSet // the boards that can start their data, and can tell that it is theirs
	lost         bool     // too few voters have sound data for a quorum
	extinct      bool     // no voter has
	otherCluster bool     // a board has data of another cluster
	filled       bool     // live keys fill the quota, or the memory of a board
	emptied      bool     // keys were deleted since NOSPACE was last raised
	stuck        bool     // requests have made no progress for longer than requestTime
	request      string   // the requests that are stuck or half done; "": none
}

// chronicle keeps the realities of the last timeToKnow.
type chronicle struct {
	clock        time.Duration // runs while gossip is prompt
	last         time.Duration // when the world was last recorded
	moments      []reality
	requested    time.Duration                // when requests last made progress, or none was open
	steps        []string                     // openRequest's answers since its last ""; a repetition is no progress
	reached      map[string]int               // the last entry that each member has committed, on whichever card
	disconnected map[[2]*server]time.Duration // since when two running voters have not been connected
	alone        map[*server]bool             // the running voters that are connected to no other
}

// chronicleNow records the present reality of each cluster.
func (w *World) chronicleNow() {
	if w.deaf {
		return
	}
	c := &w.chronicle
	if w.lossy == 0 && w.late < time.Second {
		if !slices.ContainsFunc(c.moments, func(r reality) bool { return r.at == c.clock && r.margin >= 0 }) {
			c.requested += w.now - c.last
		}
		c.clock += w.now - c.last
	}
	c.last = w.now
	for len(c.moments) > 0 && c.clock-c.moments[0].at > timeToKnow {
		c.moments = c.moments[1:]
	}
	request := openRequest(w.boards)
	if request == "" {
		c.requested, c.steps = c.clock, nil
	} else if !slices.Contains(c.steps, request) {
		c.requested, c.steps = c.clock, append(c.steps, request)
	}
	for _, s := range w.fabric.servers {
		if c.reached == nil {
			c.reached = map[string]int{}
		}
		c.reached[s.id] = max(c.reached[s.id], s.dir.commit)
	}
	was := c.disconnected
	c.disconnected = nil
	for _, p := range w.fabric.pasts {
		r := w.realityOf(p, was)
		r.request, r.stuck = request, c.clock-c.requested > w.requestTime()
		c.moments = append(c.moments, r)
	}
}

// requestTime allows a board the whole timeout for its change in a rollout, after which the others report a halt.
// A package's guard also waits for the time of the health check before it gives up.
func (w *World) requestTime() time.Duration {
	r := w.rolling
	if r == nil || r.gate.Timeout <= requestTime {
		return requestTime
	}
	if r.change.Kind == rollout.Package {
		return r.gate.Timeout + r.gate.Of(rollout.Package).HealthyFor + requestTime
	}
	return r.gate.Timeout + requestTime
}

// lately reports whether something was so of a cluster at any moment of the last timeToKnow.
func (w *World) lately(cluster string, so func(reality) bool) bool {
	for _, r := range slices.Backward(w.chronicle.moments) {
		if r.cluster == cluster && so(r) {
			return true
		}
	}
	return false
}

// present returns the last recorded reality of a cluster; the zero value if the cluster has never begun.
func (w *World) present(cluster string) (now reality) {
	w.lately(cluster, func(r reality) bool { now = r; return true })
	return now
}

func (w *World) realityOf(p *past, disconnected map[[2]*server]time.Duration) reality {
	r := reality{cluster: p.cluster, at: w.chronicle.clock, voters: p.list.voters(), filled: w.keysFill(),
		emptied: w.store.emptied}
	var sound []*board
	for _, b := range w.boards {
		d := b.disk.dir
		r.otherCluster = r.otherCluster || d != nil && d.logged && d.cluster != p.cluster
		if b.holdsSound(p.cluster) && p.list.votes(d.member) {
			sound = append(sound, b)
			if !b.unknown() && !b.downgraded && !w.inTwoBoards(b, d) && !p.forked && len(d.log) >= w.chronicle.reached[d.member] {
				r.fit |= 1 << b.n
			}
		}
	}
	r.lost, r.extinct = len(sound) <= r.voters/2, len(sound) == 0
	var running, serving []*server
	for _, s := range w.fabric.servers {
		if s.dir.cluster != p.cluster || !p.list.votes(s.id) || s.wedged || !w.fabric.here(s) {
			continue
		}
		running = append(running, s)
		if l := s.leader; l != nil && l.leader == l && l.commits() && s.ready && !w.store.busy[s] && !l.list.fenced &&
			!w.fabric.alarmed() {
			serving = append(serving, s)
		}
	}
	if len(running) <= r.voters/2 {
		serving = nil // the leader has yet to notice
	}
	r.margin = marginOver(w.pathsBetween(running, disconnected), r.voters)
	for _, b := range w.boards {
		if !b.power || b.host == "" {
			continue
		}
		reaches := func(o *board) bool { return o == b || o.host != "" && w.open(b, o) }
		if slices.ContainsFunc(serving, func(s *server) bool { return reaches(w.boards[s.machine]) }) {
			r.writes |= 1 << b.n
		}
		n := 0
		for _, o := range sound {
			if o.agent != nil && !o.unreadable && reaches(o) {
				n++
			}
		}
		if n > r.voters/2 {
			r.inReach |= 1 << b.n
		}
	}
	return r
}

// commits is false for a leader that has yet to notice that it is cut off, or whose quorum lags.
func (s *server) commits() bool {
	n := 1
	for member := range s.active {
		if s.list.votes(member) {
			n++
		}
	}
	return n > s.list.voters()/2 && s.applied >= len(s.dir.log)
}

// pathsBetween returns for each server the set of those that it is connected to, itself included. A block counts only
// after timeToKnowPath.
func (w *World) pathsBetween(servers []*server, was map[[2]*server]time.Duration) []uint {
	paths, c := make([]uint, len(servers)), &w.chronicle
	if c.alone == nil {
		c.alone = map[*server]bool{}
	}
	for _, s := range servers {
		alone := len(s.active) == 0
		if c.alone[s] && !alone {
			// Nobody probes a board that is cut off, so a path that stays blocked can be found only from now on.
			maps.DeleteFunc(was, func(pair [2]*server, _ time.Duration) bool { return pair[0] == s || pair[1] == s })
		}
		c.alone[s] = alone
	}
	for i, a := range servers {
		for j, b := range servers {
			if _, connected := a.active[b.id]; !connected && a != b {
				pair := [2]*server{a, b}
				since, known := was[pair]
				if !known {
					since = c.clock
				}
				if c.disconnected == nil {
					c.disconnected = map[[2]*server]time.Duration{}
				}
				if c.disconnected[pair] = since; c.clock-since >= timeToKnowPath {
					continue
				}
			}
			paths[i] |= 1 << j
		}
	}
	return paths
}

// marginOver tries every set of failures, and returns the largest n such that after any n of them one of the running
// voters is still connected to a quorum. It returns -1 if none is now.
func marginOver(paths []uint, voters int) int {
	margin := len(paths)
	for failed := range uint(1) << len(paths) {
		leads := false
		for i, to := range paths {
			leads = leads || failed>>i&1 == 0 && bits.OnesCount(to&^failed) > voters/2
		}
		if !leads {
			margin = min(margin, bits.OnesCount(failed)-1)
		}
	}
	return margin
}

// keysFill reports whether the live keys alone are too many for the quota or for a board's memory. Under NOSPACE
// nothing shows that keys were deleted before a file has been rewritten.
func (w *World) keysFill() bool {
	return max(w.store.live, w.store.deleted) >= quota*7/10 ||
		w.pile.keys >= tightKeys && w.any(func(b *board) bool { return b.mib == smallMiB })
}

// openRequest names the requests that these boards have accepted and not finished, or returns "".
func openRequest(boards []*board) string {
	var open []string
	for _, b := range boards {
		a := b.agent
		switch do := b.disk.Intent.Do; {
		case a == nil || b.dead:
		case do == bootstrap.IntentLeave, do == bootstrap.IntentRecover, do == bootstrap.IntentYield:
			open = append(open, b.name()+" has begun to "+do)
		case !a.restart.Since.IsZero():
			open = append(open, b.name()+" is to restart")
		case b.disk.secrets.Open():
			open = append(open, b.name()+" changes the secret")
		case b.disk.rollout.Trial.Phase != "" && !b.hasLeftTheQueue():
			open = append(open, b.name()+" tries a rollout's change")
		}
	}
	return strings.Join(open, ", ")
}

// hasLeftTheQueue reports whether a board has asked for the rollout lock, and now cannot begin. A rollout ends without
// such a board, as it does without one that could not begin before it asked.
func (b *board) hasLeftTheQueue() bool {
	r := b.running()
	return r != nil && b.disk.rollout.Trial.Phase == rollout.Asking && r.decision.Step == rollout.StepSkipped
}
