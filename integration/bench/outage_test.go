package bench

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// BenchmarkOutage measures how long writes stop when something happens to a fleet of five voters and a standby, for two
// clients that begin a put every outagePulse: one on the network, which knows the members that are left, and one on the
// standby, which knows its local endpoint alone. The clock starts right before the event. docs/performance.md explains
// the figures, and is where they go. Nothing is judged, but for an acknowledged write that is missing at the end.
func BenchmarkOutage(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultLifeRounds)
	o := newOutages(b)
	rows := [][]string{{"", "members, ms", "max", "local endpoint, ms", "max"}}
	for _, e := range outageEvents {
		var network, local []time.Duration
		b.Run(strings.ReplaceAll(e.name, " ", "_"), func(b *testing.B) {
			for range rounds {
				n, l := o.play(e)
				network, local = append(network, n), append(local, l)
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(spreadOf(network).at(0.5).Milliseconds()), "gap-ms")
		})
		row := append([]string{e.name}, medianAndMax(network, false)...)
		rows = append(rows, append(row, medianAndMax(local, false)...))
	}
	// Not b.Log: package testing cuts that to ten lines.
	fmt.Println("longest time between acknowledged puts, median and max of the rounds\n" + table(rows...))
}

const (
	outagePulse = 25 * time.Millisecond
	// watchedFor is how long after an event a gap may begin and still count: a dead connection shows late.
	watchedFor = 5 * time.Second
)

// outageEvent is something that happens to a fleet. It returns the voters that a client can still use.
type outageEvent struct {
	name string
	do   func(*outages, fleet.Roles) []*boards.Board
}

var outageEvents = [...]outageEvent{
	{"a follower loses power", func(_ *outages, c fleet.Roles) []*boards.Board { return lose(c, c.Followers[0]) }},
	{"the leader loses power", func(_ *outages, c fleet.Roles) []*boards.Board { return lose(c, c.Leader) }},
	{"two of five lose power, one leads", func(_ *outages, c fleet.Roles) []*boards.Board {
		return lose(c, c.Leader, c.Followers[0])
	}},
	{"two of five are cut off, one leads", (*outages).cutOff},
	{"the leader's etcd hangs", (*outages).hang},
	{"the leader restarts in order", (*outages).restart},
	{"the leader moves", func(o *outages, c fleet.Roles) []*boards.Board { return o.move(c, c.Leader) }},
	{"all boards move", func(o *outages, c fleet.Roles) []*boards.Board { return o.move(c, o.Boards()...) }},
	{"three of five lose power for a moment", func(o *outages, c fleet.Roles) []*boards.Board {
		return o.blink(c, c.Leader, c.Followers[0], c.Followers[1])
	}},
	{"all boards lose power for a moment", func(o *outages, c fleet.Roles) []*boards.Board {
		return o.blink(c, o.Boards()...)
	}},
}

// outages is a fleet that things happen to, one after the other.
type outages struct {
	*fleet.Fleet
	moves int
}

func newOutages(t testing.TB) *outages {
	t.Helper()
	f := fleet.NewAlone(t, 6)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 6, Voters: 5})
	return &outages{Fleet: f}
}

// play is one round of an event: it returns the longest gap for a client on the network and for one on the standby.
func (o *outages) play(e outageEvent) (network, local time.Duration) {
	o.T.Helper()
	c := o.AwaitRoles("whole", o.Boards(), outside.Settled(5, 1))
	direct, on := o.pulse(o.Dial, c.Leader, fleet.ClientURLs(c.Voters)), c.Standbys[0]
	through := o.pulse(on.Dial, on, []string{"https://127.0.0.1:2379"})
	before, event := o.Logged(), time.Now()
	left := e.do(o, c)
	direct.Follow(left...)
	ctx, cancel := context.WithTimeout(o.T.Context(), 2*fleet.Patience)
	defer cancel()
	for _, w := range []*fleet.Writer{direct, through} {
		if err := w.UntilSteady(ctx, event.Add(watchedFor)); err != nil {
			o.T.Errorf("%s: %v", e.name, err)
		}
	}
	end := time.Now()
	direct.Halt()
	through.Halt()
	network, local = direct.GapBetween(event, end), through.GapBetween(event, end)
	// Not o.t.Log: package testing cuts that to ten lines.
	fmt.Printf("%s: members %v, local endpoint %v\n", e.name, network.Round(time.Millisecond),
		local.Round(time.Millisecond))
	o.mend()
	keepLogs(o.Fleet, fmt.Sprintf("outage-%s-%d", strings.ReplaceAll(e.name, " ", "-"), event.Unix()),
		o.LogsSince(before))
	for _, w := range []*fleet.Writer{direct, through} {
		if _, err := w.Verify(); err != nil {
			o.T.Errorf("%s: %v", e.name, err)
		}
	}
	return network, local
}

// pulse is a writer that does not wait for one put before it begins the next: one that hangs hides nothing.
func (o *outages) pulse(dial workload.Dial, identity *boards.Board, urls []string) *fleet.Writer {
	o.T.Helper()
	client, err := workload.Client(o.T.Context(), dial, o.TLSOf(identity), pulseLimit, urls)
	if err != nil {
		o.T.Fatal(err)
	}
	w := &fleet.Writer{T: o.T, Writer: workload.Start(o.T, client,
		workload.Terms{Workers: 1, Pause: outagePulse, Limit: pulseLimit, Overlap: true})}
	o.Eventually("writes flow", w.Reaches(fleet.Flow))
	return w
}

// mend undoes what an event left behind.
func (o *outages) mend() {
	o.T.Helper()
	o.Heal()
	for _, b := range o.Boards() {
		b.Plug()
		if !b.IsOn() || len(agents(b)) == 0 {
			o.Start(b)
		}
		o.signalEtcd(b, syscall.SIGCONT)
	}
	o.Await("all are back", o.Boards(), outside.Settled(5, 1))
}

func (o *outages) signalEtcd(b *boards.Board, s syscall.Signal) {
	o.T.Helper()
	for _, pid := range fleet.Etcds(b) {
		if err := syscall.Kill(pid, s); err != nil && !errors.Is(err, syscall.ESRCH) {
			o.T.Fatal(err)
		}
	}
}

func agents(b *boards.Board) (pids []int) {
	for pid, line := range b.Processes() {
		if strings.Contains(line, "agent join ") && !strings.Contains(line, "nsenter") {
			pids = append(pids, pid)
		}
	}
	return pids
}

func lose(c fleet.Roles, dead ...*boards.Board) []*boards.Board {
	boards.Vanish(dead...)
	return fleet.Without(c.Voters, dead...)
}

func (o *outages) cutOff(c fleet.Roles) []*boards.Board {
	o.Split(c.Leader.Index, c.Followers[0].Index)
	return fleet.Without(c.Voters, c.Leader, c.Followers[0])
}

func (o *outages) hang(c fleet.Roles) []*boards.Board {
	o.signalEtcd(c.Leader, syscall.SIGSTOP)
	return c.Followers
}

func (o *outages) restart(c fleet.Roles) []*boards.Board {
	o.Must(c.Leader, "agent", "service", "restart")
	return c.Followers
}

func (o *outages) move(c fleet.Roles, on ...*boards.Board) []*boards.Board {
	o.moves++
	if len(on) == 1 {
		on[0].SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(10 + o.moves), byte(10 + on[0].Index)}),
			16))
		return c.Followers
	}
	o.Move(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, byte(100 + o.moves), 0, 0}), 16), on...)
	return c.Voters
}

func (o *outages) blink(c fleet.Roles, on ...*boards.Board) []*boards.Board {
	boards.Vanish(on...)
	o.Return(on...)
	return c.Voters
}
