package sim

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"muster/bootstrap"
)

const quota = 64 << 20

// store is how much room the cluster's data takes, from the first fault that writes to it on. The sizes lie beside the
// fake's log: a compaction and an alarm reach all members at once. Its members have no headroom and hold no writer
// back, so that bursts reach the repair of NOSPACE.
type store struct {
	live     int64
	history  []int64 // the bytes of each revision since the last compaction
	deleted  int64   // live bytes that were deleted since a file was last rewritten without them
	stale    int64   // the bytes in use as of the last commit
	emptied  bool    // keys were deleted since the alarm was last raised
	revision int64
	files    map[string]int64 // by member
	alarmed  map[string]bool
	busy     map[*server]bool // that defragment
	slow     map[int]bool     // the boards on which that takes minutes

	outages int // how often NOSPACE stopped the writes
	pauses  int // defragmentations of a running voter
	stalls  int // those of them on the leader
}

func (st *store) open() {
	if st.files == nil {
		*st = store{revision: 1, files: map[string]int64{}, alarmed: map[string]bool{}, busy: map[*server]bool{},
			slow: map[int]bool{}}
	}
}

func (st *store) inUse() int64 {
	sum := st.live
	for _, n := range st.history {
		sum += n
	}
	return sum
}

// bursts fills the quota with history or with keys, while boards and leaders come and go.
func bursts(r *rand.Rand, s Scenario) []Fault {
	at := time.Duration(20000+r.IntN(60000)) * time.Millisecond
	faults := []Fault{{At: at, Kind: Burst, N: []int{2, 10, 100}[r.IntN(3)], Other: r.IntN(2),
		Board: r.IntN(s.Boards), For: time.Duration(5+r.IntN(60)) * time.Second}}
	if r.IntN(3) == 0 {
		faults[0].Kind = Hoard
	}
	for range r.IntN(4) {
		kind := []Kind{Kill, PowerCut, Mains, Part, Restart, Wipe, Voters}[r.IntN(7)]
		faults = append(faults,
			fillFault(r, kind, at+time.Duration(r.IntN(40000))*time.Millisecond, s.Boards+s.Spare, s))
	}
	if r.IntN(2) == 0 {
		// A leader hands over before its own defragmentation only if there is something to copy.
		faults = append(faults, Fault{At: at - time.Second, Kind: Stock, N: 10 + r.IntN(40)})
	}
	return faults
}

// burst writes N % of the quota each second. The keys of a Hoard stay until it ends. With Other 0 a defragmentation
// on Board takes longer than an etcd may otherwise be silent.
func (w *World) burst(f Fault) {
	w.store.open()
	w.store.slow[f.Board] = f.Other == 0
	const pieces = 4
	for at := time.Duration(0); at < f.For; at += time.Second / pieces {
		w.after(at, func() { w.grow(quota/100*int64(f.N)/pieces, f.Kind == Hoard) })
	}
	if f.Kind != Hoard {
		return
	}
	w.after(f.For, w.dropKeys)
}

// stock writes live keys that take so many percent of the quota.
func (w *World) stock(percent int) {
	w.store.open()
	w.grow(quota/100*int64(percent), true)
}

// dropKeys deletes all live keys.
func (w *World) dropKeys() {
	st := &w.store
	st.history, st.deleted, st.live, st.emptied = append(st.history, st.live), st.live, 0, true
	st.revision++
}

func (w *World) grow(bytes int64, live bool) {
	st := &w.store
	if len(st.alarmed) > 0 || w.leader() == nil {
		return
	}
	if live {
		st.live, bytes = st.live+bytes, 0
	}
	st.history = append(st.history, bytes)
	st.revision++
	st.stale = st.inUse()
	for _, s := range w.fabric.servers {
		if st.files[s.id] = max(st.files[s.id], st.stale); st.files[s.id] >= quota {
			st.alarmed[s.id] = true
		}
	}
	if len(st.alarmed) > 0 {
		st.outages, st.emptied = st.outages+1, false
	}
}

// alarms returns the alarm NOSPACE, if it stands.
func (st *store) alarms() bootstrap.Alarms {
	if len(st.alarmed) > 0 {
		return bootstrap.AlarmSpace
	}
	return 0
}

func (st *store) database(s *server) bootstrap.Database {
	size := st.files[s.id]
	return bootstrap.Database{Member: s.id, Size: size, InUse: min(st.stale, size), Quota: quota, Revision: st.revision}
}

// maintenance is the agent's side of making room.
type maintenance struct {
	spaceWork  bootstrap.Maintenance
	reportedAt bootstrap.Database // the local one when the voters last reported
	of         int                // the start of etcd that they belong to
}

func (a *agent) observeSpace(o *bootstrap.Observation) {
	if a.maintenance.of != a.run {
		a.maintenance = maintenance{of: a.run}
	}
	if st := &a.w.store; st.files != nil && a.server != nil && a.wasReady {
		o.Space = bootstrap.LocalSpace{Database: st.database(a.server), Defragmenting: st.busy[a.server]}
		o.Maintenance = a.spaceWork
	}
}

// reach returns the server of a member if it answers this board.
func (a *agent) reach(member string) *server {
	for _, s := range a.w.fabric.servers {
		if s.id == member && s.ready && !s.wedged && !a.w.store.busy[s] && a.w.fabric.both(a.b.host, s.host) {
			return s
		}
	}
	return nil
}

func (a *agent) askForReports() {
	st := &a.w.store
	if st.files == nil || a.spaceWork.Doing.Row != "" {
		return
	}
	voters := bootstrap.ReportsDue(a.state, a.state.Space.Database != a.reportedAt)
	if len(voters) == 0 {
		return
	}
	v := bootstrap.DatabaseReports{AsOf: a.w.time(), Alarmed: slices.Sorted(maps.Keys(st.alarmed))}
	for _, member := range voters {
		if s := a.reach(member); s != nil {
			v.Databases = append(v.Databases, st.database(s))
			if member == a.state.Disk.Member && !a.w.plant.keepsRound {
				v.Term = uint64(s.dir.term)
			}
		}
	}
	a.spaceWork, a.reportedAt = a.spaceWork.WithReports(v), a.state.Space.Database
	a.wake(20 * time.Millisecond)
}

// runMaintenance carries out Compact, Defragment or ClearSpace.
func (a *agent) runMaintenance(act bootstrap.Action) {
	st, began, run, took := &a.w.store, a.w.time(), a.run, 50*time.Millisecond
	var err error
	s := a.reach(act.Target)
	switch {
	case act.Do == bootstrap.Defragment && s == nil, a.server == nil || a.server.leader == nil:
		err = errors.New("the member does not answer")
	case act.Do == bootstrap.Defragment:
		took = a.w.defragment(s)
	case act.Do == bootstrap.Compact:
		st.history = st.history[max(0, len(st.history)-int(st.revision-act.Revision)):]
		if len(st.alarmed) == 0 {
			st.stale = st.inUse()
		}
	default:
		for _, member := range act.Alarmed {
			delete(st.alarmed, member)
		}
	}
	a.spaceWork = a.spaceWork.Begin(act)
	a.later(took, func() {
		if err == nil && act.Do == bootstrap.Defragment && s.stopped {
			err = errors.New("the connection ended") // and the file is as large as before
		}
		if a.run == run {
			a.spaceWork = a.spaceWork.After(act, began, a.w.time(), err)
			a.watchNow()
			a.wake(0)
		}
	})
}

// defragment keeps a server busy. It goes on voting, and answers no client.
func (w *World) defragment(s *server) time.Duration {
	st := &w.store
	for other := range st.busy {
		if w.promptGossip(s, other) && s.list.votes(s.id) && s.list.votes(other.id) {
			w.broke(fmt.Sprintf("space: members %s and %s defragment at once", s.id, other.id))
		}
	}
	st.busy[s] = true
	if s.list.votes(s.id) {
		st.pauses++
	}
	if s.leader == s {
		st.stalls++
	}
	takes := time.Second
	if st.slow[s.machine] {
		takes = 130 * time.Second
	}
	w.after(takes, func() {
		if delete(st.busy, s); !s.stopped {
			st.files[s.id] = st.inUse()
			st.deleted = min(st.deleted, st.inUse())
		}
	})
	return takes + time.Millisecond
}

// promptGossip reports whether the boards of two running servers hear of each other within a second. Gossip may show a
// twin's metadata instead.
func (w *World) promptGossip(a, b *server) bool {
	hidden := func(s *server) bool {
		own := w.boards[s.machine]
		return w.any(func(o *board) bool { return o != own && o.agent != nil && o.agent.gossipID() == own.disk.id })
	}
	return !a.stopped && !b.stopped && w.lossy == 0 && w.late < time.Second && !hidden(a) && !hidden(b) &&
		w.visible(w.boards[a.machine], w.boards[b.machine])
}

func (l list) votes(member string) bool {
	m, ok := l.find(member)
	return ok && !m.learner
}

// checkBusyIsSpared holds an agent that cuts its etcd off against the rule that a defragmentation is no hang.
func (a *agent) checkBusyIsSpared(act bootstrap.Action) {
	if act.Do == bootstrap.Stop && act.Row == bootstrap.Restart && a.w.store.busy[a.server] {
		a.w.broke(fmt.Sprintf("space: %s kills its etcd while that defragments", a.b.name()))
	}
}

// claimsAlone reports whether this voter has claimed the restart lock, and no other voter that it can hear of has done
// so.
func (a *agent) claimsAlone() bool {
	return !a.state.Claimed.IsZero() && !a.w.any(func(b *board) bool {
		o := b.agent
		return o != nil && o != a && o.server != nil && !o.state.Claimed.IsZero() &&
			a.w.time().Sub(o.state.Claimed) >= 3*time.Second && a.w.promptGossip(a.server, o.server)
	})
}
