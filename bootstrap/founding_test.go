package bootstrap

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"muster/bootstrap/founding"
)

// foundingRows are the cases of a board without a cluster.
func foundingRows() []row {
	enough := func(s *State) {
		s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
		s.Settled = t0
	}
	return []row{
		{"idle/no-profile", empty, func(s *State) { s.Want = Want{} }, Wait, "no profile"},
		{"idle/no-profile bad", empty, func(s *State) { s.Want = Want{Problem: "profile.yaml:3: voters: bad"} }, Hold,
			"profile.yaml:3"},
		{"idle/no-address", empty, func(s *State) { s.Self.Address, s.Self.PeerURL = "", "" }, Wait, "no IP address"},
		{"idle/no-address and why", empty, func(s *State) {
			s.Self.Address, s.Self.PeerURL, s.Self.Lacks = "", "", "eth0 has no cable"
		}, Wait, "no IP address that it can use: eth0 has no cable"},
		{"idle/no-address port taken", empty, func(s *State) { enough(s); s.Self.Trouble = "10.0.0.1:7946 is in use" },
			Wait, "10.0.0.1:7946 is in use"},

		{"idle/no-disk", empty, func(s *State) { enough(s); s.Disk.Memory = "tmpfs at /var/lib" }, Hold,
			"is in RAM (tmpfs at /var/lib)"},
		{"idle/no-disk named by a plan", empty, func(s *State) { s.Plan, s.Disk.Memory = plan(), "tmpfs at /var/lib" },
			Hold, "will not create or join a cluster"},
		{"idle/no-disk with data", stopped, func(s *State) { s.Disk.Memory = "tmpfs at /var/lib" }, Hold,
			"etcd will not be started from the existing data"},
		{"idle/no-disk a data directory that cannot be renamed", empty,
			func(s *State) { enough(s); s.Disk.Fixed = "/var/lib/muster/etcd is a mount point" }, Hold,
			"etcd is a mount point"},
		{"idle/no-disk which is not quite empty", empty,
			func(s *State) { s.Disk.State, s.Disk.Fixed = DiskUnborn, "/var/lib/muster/etcd is a mount point" }, Hold,
			"etcd is a mount point"},
		{"found/agreeing in memory, as its owner accepts", empty,
			func(s *State) { enough(s); s.Disk.Memory, s.Want.AcceptsLoss = "tmpfs at /var/lib", true }, Propose,
			"discovered 4 boards"},
		{"restart from a directory that cannot be renamed", stopped,
			func(s *State) { s.Disk.Fixed = "/var/lib/muster/etcd is a mount point" }, Start, ""},

		{"found/waiting alone", empty, nil, Wait,
			"discovered 1 board (counting this board), but 3 are needed to create the cluster. Waiting for more boards to run Muster " +
				"with this profile"},
		{"found/waiting one", empty, func(s *State) { s.Peers = []Peer{peer("b", 2)} }, Wait,
			"discovered 2 boards (counting this board), but 3 are needed to create the cluster. Waiting for one more board to run " +
				"Muster with this profile"},
		{"found/waiting half of the boards are too few, although they could fill all seats", empty, func(s *State) {
			s.Want.Boards, s.Settled = 6, t0.Add(-time.Minute)
			s.Peers = []Peer{peer("b", 2), peer("c", 3)}
			s.Peers[0].Boards, s.Peers[1].Boards = 6, 6
		}, Wait, "discovered 3 boards (counting this board), but 4 are needed"},
		{"found/waiting dead do not count", empty, func(s *State) {
			s.Peers = []Peer{peer("b", 2), with(peer("c", 3), func(p *Peer) { p.Alive = false })}
		}, Wait, "discovered 2 boards (counting this board), but 3 are needed"},
		{"found/waiting other profile does not count", empty, func(s *State) {
			s.Peers = []Peer{peer("b", 2), with(peer("c", 3), func(p *Peer) { p.Boards = 9 })}
		}, Wait, "discovered 2 boards (counting this board), but 3 are needed"},
		{"found/waiting names a board that only joins", empty, func(s *State) {
			s.Peers = []Peer{peer("b", 2), with(peer("c", 3), func(p *Peer) { p.Name, p.JoinOnly = "late", true })}
		}, Wait, "Not counted: late, which can only join an existing cluster"},
		{"found/waiting wrong secret", empty, func(s *State) {
			s.Strangers = []Stranger{{"pi", "10.0.0.9", "lab"}, {"", "10.0.0.8", "lab"}}
		}, Wait, "a different secret: pi at 10.0.0.9 and 10.0.0.8"},
		{"found/waiting another cluster is no wrong secret", empty,
			func(s *State) { s.Strangers = []Stranger{{"pi", "10.0.0.9", "other"}} }, Wait, "Waiting for more " +
				"boards to run Muster with this profile"},
		{"found/waiting not settled", empty, func(s *State) {
			s.Peers = []Peer{peer("b", 2), peer("c", 3)}
			s.Settled = t0.Add(-time.Second)
		}, Wait, "3 of 4 boards, enough to create the cluster"},
		{"found/waiting beside its own ID", empty, func(s *State) { enough(s); s.Shadow = "10.0.0.7" }, Wait,
			"10.0.0.7 has the same board ID"},
		{"found/agreeing lowest", empty, enough, Propose, "discovered 4 boards"},
		{"found/agreeing settled without the fourth", empty, func(s *State) {
			s.Peers = []Peer{peer("b", 2), peer("c", 3)}
			s.Settled = t0.Add(-settleTime)
		}, Propose, "discovered 3 boards"},
		{"found/agreeing not the lowest", empty, func(s *State) { enough(s); s.Self.ID = "z" }, Wait,
			"4 boards, enough to create the cluster. Choosing the initial members"},
		{"found/agreeing two are lower", empty,
			func(s *State) { enough(s); s.Self.ID = "cc"; s.Settled = t0.Add(-2*proposerStagger + 1) }, Wait, ""},
		{"found/agreeing its delay is over", empty, func(s *State) {
			enough(s)
			s.Self.ID = "cc"
			s.Settled = t0.Add(-2 * proposerStagger)
		}, Propose, ""},
		{"found/agreeing delays are longer with many boards", empty, func(s *State) {
			s.Want.Boards, s.Self.ID, s.Settled = 21, "b00", t0.Add(-2*proposerStagger)
			for i := range 20 {
				s.Peers = append(s.Peers, with(peer(fmt.Sprintf("c%02d", i), byte(i+2)),
					func(p *Peer) { p.Boards = 21 }))
			}
			s.Peers[0].ID = "a00" // the only one before it
		}, Wait, "discovered 21 boards"},
		{"found/agreeing backs off", empty, func(s *State) { enough(s); s.Proposed = t0.Add(-time.Second) }, Wait, ""},
		{"found/agreeing lets another's proposal end", empty, func(s *State) {
			enough(s)
			s.Settled, s.Founding.Promised, s.Bound = t0.Add(-time.Minute), "1@b", t0.Add(-3*time.Second)
		}, Wait, ""},
		{"found/agreeing another's proposal is over", empty, func(s *State) {
			enough(s)
			s.Settled, s.Founding.Promised, s.Bound = t0.Add(-time.Minute), "1@b", t0.Add(-5*time.Second)
		}, Propose, ""},
		{"found/agreeing waits longer each time", empty,
			func(s *State) { enough(s); s.Proposed, s.Proposals = t0.Add(-10*time.Second), 4 }, Wait, ""},
		{"found/agreeing cannot write its promise", empty,
			func(s *State) { enough(s); s.Proposed, s.Failed = t0, "read-only file system" }, Wait,
			"read-only file system"},
		{"found/agreeing proposes again", empty, func(s *State) { enough(s); s.Proposed = t0.Add(-5 * time.Second) },
			Propose, ""},
		{"found/too-many", empty, func(s *State) {
			for i, id := range []string{"b", "c", "d", "e", "f"} {
				s.Peers = append(s.Peers, peer(id, byte(i+2)))
			}
		}, Hold, "discovered 6 boards, but the profile sets `boards: 4`"},
		{"found/too-many the dead count", empty, func(s *State) {
			for i, id := range []string{"b", "c", "d", "e", "f"} {
				s.Peers = append(s.Peers, with(peer(id, byte(i+2)), func(p *Peer) { p.Alive = i < 3 }))
			}
		}, Hold, "discovered 6 boards"},
		{"found/never", empty, func(s *State) { enough(s); s.Want.JoinOnly = true }, Wait, "founding: never"},
		{"found/plan-knows-me-not", empty, func(s *State) { s.Self.ID, s.Self.Life, s.Plan = "d", "d1", plan() }, Wait,
			"(it has no etcd data). It is waiting for the cluster"},
		{"found/plan-knows-me-not earlier life", empty, func(s *State) { s.Self.Life, s.Plan = "a2", plan() }, Wait,
			"(it has no etcd data). It is waiting for the cluster"},
		{"found/plan-knows-me-not data without a plan", empty, func(s *State) {
			s.Peers = []Peer{with(peer("b", 2), func(p *Peer) { p.Data, p.Cluster = true, "77" }), peer("c", 3)}
		}, Wait, "b already has data of cluster 77"},
		{"found/agreed", empty, func(s *State) { s.Plan = plan() }, Start, "was chosen as an initial member"},
		{"found/agreed late, the others run", empty, func(s *State) {
			s.Plan, s.Cluster = plan(), list("a", "b", "c")
			s.member("a").Started = false
			s.Peers = []Peer{with(peer("b", 2), holding(planID())), with(peer("c", 3), holding(planID()))}
		}, Start, "was chosen as an initial member"},
		{"found/agreed an empty directory is nobody's, whoever signed it", empty,
			func(s *State) { s.Plan, s.Disk.Signature = plan(), MatchOther }, Start, "was chosen as an initial member"},
		{"found/agreed and the disk is full", empty,
			func(s *State) { s.Plan, s.Failed = plan(), "no space left on device" }, Start, "no space left on device"},
		{"found/agreed not beside its own ID", empty, func(s *State) { s.Plan, s.Shadow = plan(), "10.0.0.7" }, Wait,
			"has the same board ID"},
		{"found/agreed starting", empty, func(s *State) { s.Plan, s.Etcd.Proc = plan(), ProcStarting }, Wait,
			"etcd is starting"},

		{"found/agreed its own intent is no resume", empty, func(s *State) {
			s.Plan, s.Etcd.Proc, s.StartedAs = plan(), ProcStarting, FoundAgreed
			s.Disk.Intent = begun()
		}, Wait, "etcd is starting"},
	}
}

// group is a fleet in memory: the real decision and the real founding machines,
// with slow disks and a network that takes its time. It has no faults; those
// are explored in package founding. It shows that staggered proposals end in a plan.
type group struct {
	t      *testing.T
	now    time.Time
	random *rand.Rand
	boards []*groupBoard
	events events
	write  time.Duration // one synced write
	net    time.Duration // one message
	plans  map[string]int
	asked  int
}

type groupBoard struct {
	id      string
	machine *founding.Machine
	state   State
	busy    time.Time // its loop writes until then
}

type event struct {
	at   time.Time
	seq  int
	work func()
}

type events []event

func (e events) Len() int { return len(e) }
func (e events) Less(i, j int) bool {
	return e[i].at.Before(e[j].at) || e[i].at.Equal(e[j].at) && e[i].seq < e[j].seq
}

func (e events) Swap(i, j int) { e[i], e[j] = e[j], e[i] }
func (e *events) Push(x any)   { *e = append(*e, x.(event)) }
func (e *events) Pop() any {
	old := *e
	last := old[len(old)-1]
	*e = old[:len(old)-1]
	return last
}

func newGroup(t *testing.T, n, voters int, write time.Duration, seed uint64) *group {
	c := &group{t: t, now: t0, random: rand.New(rand.NewPCG(seed, 1)), write: write, net: 2 * time.Millisecond,
		plans: map[string]int{}}
	for i := range n {
		id := fmt.Sprintf("%016x", i)
		terms := founding.Terms{Cluster: "lab", Generation: 1, Boards: n, Voters: voters}
		self := founding.Founder{Board: id, Life: id, Name: id, PeerURL: fmt.Sprintf("https://10.0.0.%d:2380", i+1)}
		m, err := founding.New(founding.Config{Terms: terms, Self: self, Token: func() string { return id }})
		if err != nil {
			t.Fatal(err)
		}
		c.boards = append(c.boards, &groupBoard{id: id, machine: m})
	}
	for i := range c.boards {
		c.after(time.Duration(c.random.Int64N(int64(50*time.Millisecond))), func() { c.loop(i) })
	}
	return c
}

func (c *group) after(d time.Duration, work func()) {
	heap.Push(&c.events, event{c.now.Add(d), c.events.Len() + c.asked<<20, work})
	c.asked++
}

// loop is one round of a board's loop: observe, fold, decide, act.
func (c *group) loop(i int) {
	b := c.boards[i]
	if c.now.Before(b.busy) {
		c.after(b.busy.Sub(c.now), func() { c.loop(i) })
		return
	}
	if b.machine.Chosen() != nil {
		return
	}
	terms, status := b.machine.Terms(), b.machine.Status()
	o := Observation{Now: c.now, Want: Want{Cluster: "lab", Boards: terms.Boards, Voters: terms.Voters},
		Self: Self{ID: b.id, Life: b.id, PeerURL: "https://10.0.0.1:2380",
			Patience: time.Duration(c.random.Int64N(int64(proposeAgain)))},
		Disk: Disk{State: DiskEmpty, Hardware: MatchSame}, Etcd: Etcd{Proc: ProcStopped}}
	o.Founding = Founding{Promised: status.Promised.String(), Own: status.Promised.Board == b.id}
	if status.Promised.IsZero() {
		o.Founding.Promised = ""
	}
	for _, p := range c.boards {
		if p != b {
			o.Peers = append(o.Peers, Peer{ID: p.id, Life: p.id, Alive: true, Boards: terms.Boards,
				Voters: terms.Voters})
		}
	}
	b.state = Fold(b.state, o)
	a := Decide(b.state)
	b.state = b.state.Note(a)
	if a.Do == Propose {
		c.carryOut(i, b.machine.Propose(a.Boards))
	}
	c.after(min(time.Second, max(a.Again, time.Millisecond)), func() { c.loop(i) })
}

// carryOut writes, which keeps the board busy, and then sends.
func (c *group) carryOut(i int, r founding.Ready) {
	b := c.boards[i]
	if b.busy.Before(c.now) {
		b.busy = c.now
	}
	if r.Record != nil {
		b.busy = b.busy.Add(c.write)
	}
	if r.Chosen != nil {
		c.plans[r.Chosen.Digest()]++
	}
	for _, m := range r.Messages {
		delay := b.busy.Sub(c.now)
		if m.To != b.id {
			delay += c.net
		}
		c.after(delay, func() { c.deliver(m) })
	}
}

func (c *group) deliver(m founding.Message) {
	for i, b := range c.boards {
		if b.id != m.To {
			continue
		}
		if c.now.Before(b.busy) {
			c.after(b.busy.Sub(c.now), func() { c.deliver(m) })
			return
		}
		c.carryOut(i, b.machine.Step(m))
	}
}

// TestStaggeredProposalsEndInOnePlan runs fleets up to the largest, on disks up to the
// slowest, and wants one plan within the time that an owner would wait.
func TestStaggeredProposalsEndInOnePlan(t *testing.T) {
	for _, tt := range []struct {
		boards int
		write  time.Duration
		within time.Duration
	}{
		{3, time.Millisecond, time.Second},
		{4, 20 * time.Millisecond, 2 * time.Second},
		{20, 100 * time.Millisecond, 20 * time.Second},
		{20, 500 * time.Millisecond, time.Minute},
		{100, 100 * time.Millisecond, time.Minute},
	} {
		for seed := range uint64(10) {
			c := newGroup(t, tt.boards, 3, tt.write, seed)
			everybody := func() bool { return len(c.plans) == 1 && c.plans[c.onlyPlan()] == tt.boards }
			for len(c.events) > 0 && !everybody() && c.now.Sub(t0) <= tt.within {
				e := heap.Pop(&c.events).(event)
				c.now = e.at
				e.work()
			}
			if !everybody() {
				t.Errorf("%d boards, writes of %v, seed %d: after %v the plans are %v, want one on all boards",
					tt.boards, tt.write, seed, c.now.Sub(t0), c.plans)
			}
		}
	}
}

func (c *group) onlyPlan() string {
	for digest := range c.plans {
		return digest
	}
	return ""
}

// There is no plan yet from which the board's name could be taken.
func TestRejectionFromABoardWithoutMetadata(t *testing.T) {
	var s State
	s.Proposals = 3
	s.Self.ID, s.Founding.Rejected = "a", "stranger: it has promised a higher ballot"
	if a := proposePlan(s, nil); !strings.Contains(a.Why, "declined by stranger: it has promised") {
		t.Error(a.Why)
	}
}
