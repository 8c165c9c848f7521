package sim

import (
	"math/rand/v2"
	"time"

	"muster/bootstrap"
)

// badStorage deals a disk that hangs, or a board that copies the database slowly and then needs a seat.
func badStorage(r *rand.Rand, s Scenario) []Fault {
	at, board := time.Duration(20000+r.IntN(100000))*time.Millisecond, r.IntN(s.Boards)
	if r.IntN(2) == 0 {
		return []Fault{{At: at, Kind: Hang, Board: board, For: time.Duration(5+r.IntN(200)) * time.Second}}
	}
	return []Fault{{At: at, Kind: SlowCopy, Board: board, N: 65 + r.IntN(60), For: 3 * time.Minute},
		{At: at + time.Second, Kind: Wipe, Board: board, For: 5 * time.Second}}
}

// hang lets a board's disk answer nothing for a while, and with it its etcd.
func (w *World) hang(b *board, f Fault) {
	b.hangs = true
	if b.agent != nil && b.agent.server != nil && !b.agent.server.wedged {
		w.wedge(b, f)
	}
	b.moved()
	w.after(f.For, func() {
		b.hangs = false
		b.moved()
	})
}

// slowCopy lets each member that joins on a board take long to get the database, for a while.
func (w *World) slowCopy(b *board, f Fault) {
	b.copyTakes = time.Duration(f.N) * time.Second
	w.after(f.For, func() {
		if b.copyTakes = 0; b.agent != nil && b.agent.server != nil {
			b.agent.server.copyTakes = 0
		}
		w.fabric.settle()
	})
}

// copied reports for how long a leader has been sending a server the database, and whether it still does.
func (w *World) copied(l, s *server) (long time.Duration, sends bool) {
	since, connected := l.active[s.id]
	return w.now - since, connected && !s.ready && w.now-since < s.copyTakes
}

// catchUp is the child's report, which changes every ten seconds.
func (a *agent) catchUp() bootstrap.CatchUp {
	if l := a.server.leader; l != nil {
		if long, sends := a.w.copied(l, a.server); sends {
			return bootstrap.CatchUp{Stage: bootstrap.StageReceiving, Done: 1200 * uint64(long/(10*time.Second))}
		}
	}
	return bootstrap.CatchUp{}
}

// sendsDatabase reports whether a leader sends a member the database.
func (w *World) sendsDatabase(l *server, member string) bool {
	for _, s := range w.fabric.servers {
		if _, sends := w.copied(l, s); sends && s.id == member {
			return true
		}
	}
	return false
}

// withWrites adds whether the board's disk takes writes.
func (b *board) withWrites(d bootstrap.Disk) bootstrap.Disk {
	d.Hangs = b.hangs
	switch b.full {
	case faultFull:
		d.Unwritable = bootstrap.FaultFull
	case faultReadOnly:
		d.Unwritable = bootstrap.FaultReadOnly
	}
	return d
}
