package sim

import (
	"cmp"
	"fmt"
	"time"

	"muster/bootstrap"
)

// board is a machine. Its agent is nil while it is off or killed.
type board struct {
	w          *World
	n          int
	hardware   string
	drawn      int    // its network address since the last boot, where that is drawn
	given      bool   // it has the card of a broken board, and its owner claims it
	host       string // its address; "" none
	never      bool   // founding: never
	power      bool
	boots      int
	poweredAt  time.Duration
	runs       uint64        // of its agent
	crashes    int           // runs that did not end cleanly
	abrupt     bool          // the last run was one of them
	dead       bool          // it never comes back
	stolen     bool          // and its owner expels it
	slow       time.Duration // factor
	clock      time.Duration // how far its wall clock is off
	sync       int           // what a write on its disk takes, in milliseconds; 0: not known
	used       int           // what one took under its member's log; 0: not known
	errors     int           // in the file system on its disk
	mib        int64         // its memory; 0: not known
	unreadable bool
	unsure     bool   // what hardware this is cannot be told
	bare       bool   // it has no profile
	rolledBack bool   // its agent is too old for the files on its disk
	downgraded bool   // its etcd is too old for its data
	spoilt     bool   // it has one that cannot be used
	double     *board // whose twin it is
	blank      bool   // and it has a disk of its own
	doubledAt  time.Duration
	asks       int            // `voters` in its own profile; 0: as in all others
	vote       bootstrap.Vote // what all profiles say of a seat for it
	layout     int            // the zones in its profile; see Zones
	prefers    string         // which boards its own profile prefers, if that differs from all others
	asked      formerTarget   // what it was before
	forgets    bool           // its state lies in memory: when it is off its disk is empty
	full       fault          // what the file system refuses writes with
	hangs      bool           // its disk answers nothing
	congested  bool           // its link is too slow for the log
	lossy      bool           // its link loses packets
	copyTakes  time.Duration  // how long a member that joins here takes to get the database
	disk       *disk
	agent      *agent
	killIn     int // the agent is killed before that many more steps; 0: not
	backIn     time.Duration
	left       bool // its owner asked it to leave
	lastRow    bootstrap.Row
	ended      time.Duration // when its etcd ended last
}

func (b *board) peerURL() string {
	if b.host == "" {
		return ""
	}
	return "https://" + b.host + ":2380"
}

// voters is what its profile asks for.
func (b *board) voters() int { return cmp.Or(b.asks, b.w.voters) }

func (b *board) name() string { return fmt.Sprintf("board-%d", b.n+1) }

func (b *board) switchOn() {
	if b.power || b.dead {
		return
	}
	b.power = true
	b.boots++
	b.poweredAt = b.w.now
	if b.w.scenario.Weak && (b.drawn == 0 || !b.w.scenario.Stable) {
		b.w.drawn++
		b.drawn = b.w.drawn
	}
	b.boot()
	b.w.topology()
}

// boot starts the agent.
func (b *board) boot() {
	if !b.power || b.agent != nil {
		return
	}
	d := b.disk
	drawn := d.id == ""
	if d.secrets.Secret == "" {
		d.secrets.Secret = firstSecret
	}
	if drawn {
		d.id, d.Life, d.hardware = b.hardware, b.w.newLife(), b.hardware
		d.drawn = b.drawn
	}
	a := &agent{b: b, w: b.w, peers: map[string]*heard{},
		patience: b.w.some(time.Second), mute: -1}
	a.proc, a.lock.Unknown = bootstrap.ProcStopped, true
	a.MemberHosts, a.asked, a.bootedAt = d.hosts, map[string]time.Duration{}, b.w.now
	if drawn {
		a.watched = d.Life
	}
	if !a.startRollout() {
		return
	}
	b.agent, b.runs = a, b.runs+1
	a.makeMachine()
	a.look()
	b.w.say("%s: agent starts (life %s)", b.name(), d.Life)
	a.wake(0)
	a.later(100*time.Millisecond, a.watchRound)
	b.w.topology()
}

// kill ends agent and child at once. The next agent waits until the child of
// this one is gone, so the two never meet.
func (b *board) kill(back time.Duration) {
	a := b.agent
	if a == nil {
		return
	}
	b.w.say("%s: killed", b.name())
	b.agent, b.killIn = nil, 0
	if b.abrupt = !a.stopsCleanly; b.abrupt {
		b.crashes++
	}
	if d := b.disk.Intent.Do; b.left && d != bootstrap.IntentLeave && d != bootstrap.IntentLeft &&
		!b.disk.archiving.Leaves {
		b.left = false // the request was lost before it was on disk
	}
	if a.server != nil {
		b.w.fabric.kill(a.server)
	}
	b.w.topology()
	if back > 0 {
		b.w.after(back, b.boot)
	}
}

func (b *board) switchOff() {
	b.kill(0)
	b.power = false
	b.forgetCommit()
	if b.forgets {
		w := b.w
		w.take(b)
		w.forget(b.disk)
		b.disk, b.left = &disk{}, false
	}
	b.w.topology()
}
