package sim

import (
	"cmp"
	"fmt"
	"time"

	"muster/bootstrap"
)

// What a board measures unless a fault says otherwise: a write on its disk and the
// way to another board, in milliseconds.
const (
	fastSync = 2
	shortWay = 10
)

// slowDownAfter is how long members must have needed slower raft timing before the
// leader may change it.
const slowDownAfter = time.Minute

// measures are what the board tells of its disk and of the way to the others.
func (b *board) measures() bootstrap.Measures {
	return bootstrap.Measures{Sync: b.sync, Trip: shortWay, Used: b.used}
}

// measured gives a board another disk speed, for a while or for good.
func (w *World) measured(b *board, f Fault) {
	b.sync = f.N
	if p, _ := bootstrap.RaftTimingFor([]bootstrap.Measures{b.measures()}); p > bootstrap.DefaultRaftTiming {
		if len(w.needed) == 0 {
			w.slowAt = w.now
		}
		w.needed[p] = true
		if w.plant.hasty {
			b.disk.RaftTiming = p
		}
	}
	if f.For > 0 {
		w.after(f.For, func() { b.sync = fastSync })
	}
}

// timingInputs is what the agent knows of the fleet's raft timing.
func (a *agent) timingInputs() bootstrap.TimingInputs {
	p := bootstrap.TimingInputs{Own: a.b.measures(), Kept: a.b.disk.RaftTiming}
	if a.w.plant.noTiming {
		p.Kept = a.state.RaftTiming
	}
	if a.proc == bootstrap.ProcRunning {
		p.Runs = a.runs
	}
	return p
}

// saveTiming stores the fleet's raft timing if a restart would otherwise use a different one.
func (a *agent) saveTiming() {
	p := bootstrap.Unkept(a.state)
	if p == 0 || a.w.plant.noTiming || a.fatal() {
		return
	}
	a.w.say("%s: the fleet's raft timing is %d", a.b.name(), p)
	a.b.disk.RaftTiming = p
}

// restartEtcd stops the child cleanly. The next decision starts it again.
func (a *agent) restartEtcd() {
	a.checkLock()
	a.steps(func() { a.halt(false) })
}

// checkTiming checks the raft timing with which a member starts against what was measured. A change restarts every
// member's etcd, so it must have been needed for a minute. It must also be on the disk first, or the next start would
// use a different timing (rule 6).
func (w *World) checkTiming(a *agent, p bootstrap.RaftTiming, founds bool) {
	planned := bootstrap.DefaultRaftTiming
	if a.plan != nil {
		planned = bootstrap.PlanRaftTiming(a.plan)
	}
	switch kept := a.b.disk.RaftTiming; {
	case !founds && p != cmp.Or(kept, planned):
		w.broke(fmt.Sprintf("rule 6: etcd on %s starts with timing %d, and its disk says %d, the plan %d", a.b.name(), p,
			kept, planned))
	case p == planned || p == bootstrap.DefaultRaftTiming:
	case !w.needed[p]:
		w.broke(fmt.Sprintf("raft timing: etcd on %s starts with timing %d, which no board ever needed", a.b.name(), p))
	case w.now-w.slowAt < slowDownAfter:
		w.broke(fmt.Sprintf("raft timing: etcd on %s starts with timing %d, and nobody needed a slower one before %v",
			a.b.name(), p, w.slowAt))
	}
}

// offTiming says which member of a quiet fleet does not run with its leader's raft timing, or that this timing is too
// fast for the members, or "". A single voter has nobody whose timing it must match.
func (w *World) offTiming(lead *server) string {
	if lead.list.voters() < 2 {
		return ""
	}
	var all []bootstrap.Measures
	for _, s := range w.fabric.servers {
		if s.dir.cluster != lead.dir.cluster {
			continue
		}
		if s.timing != lead.timing {
			return fmt.Sprintf("raft timing: member %s runs at %d, its leader at %d: %s", s.id, s.timing, lead.timing,
				w.rows())
		}
		all = append(all, w.boards[s.machine].measures())
	}
	if need, _ := bootstrap.RaftTimingFor(all); need > lead.timing {
		return fmt.Sprintf("raft timing: all run at %d, and their disks and ways need %d: %s", lead.timing, need,
			w.rows())
	}
	return ""
}
