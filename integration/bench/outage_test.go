package bench

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testproc"
)

// BenchmarkOutage measures how long writes stop when something happens to five voters, in a fleet with a standby and
// in plain etcd. The two take turns, and each round begins with empty disks. The first table has the stalls of clients
// that send one put at a time. The second has the cluster's own gap, for a client that begins a put every pulse. The
// clock starts right before the event. Nothing is judged, but for an acknowledged write that is missing at the end.
func BenchmarkOutage(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultLifeRounds)
	var rows []*lifeRow
	for _, o := range outages {
		b.Run(strings.ReplaceAll(o.name, " ", "_"), func(b *testing.B) {
			row, e := &lifeRow{name: o.name}, lifeEvent{name: "outage, " + o.name, play: o.play}
			rows = append(rows, row)
			ours, plain := oursOn(newLifeLabOf(b, outageVoters+1)), byHandOn(newLifeLabOf(b, outageVoters+1))
			for n := range rounds {
				row.ours = append(row.ours, ours.play(e, n))
				if o.onlyOurs {
					row.byHand = series{{never: true}}
				} else {
					row.byHand = append(row.byHand, plain.play(e, n))
				}
			}
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(float64(spreadOf(row.ours.stallsOn(direct)).at(0.5).Milliseconds()), "stall-ms")
			b.ReportMetric(float64(spreadOf(row.ours.gaps()).at(0.5).Milliseconds()), "gap-ms")
		})
	}
	gaps := [][]string{{"", "ours", "max", "plain etcd", "max", "ratio"}}
	for _, r := range rows {
		gaps = append(gaps, append([]string{r.name}, sideBySide(r.ours.gaps(), r.byHand.gaps(), false,
			r.byHand.never())...))
	}
	// Not b.Log: package testing cuts that to ten lines.
	fmt.Printf("%s\n\nlongest gap of a client that does not wait for its puts, in ms\n%s\n", stallTable(rows),
		table(gaps...))
}

const (
	outageVoters = 5
	// watchedFor is how long after an event a gap may begin and still count: a dead connection shows late.
	watchedFor = 5 * time.Second
)

// outage is something that happens to a cluster.
type outage struct {
	name string
	// leader says whether the leader is struck, and followers how many of those. Followers are struck first to last.
	leader    bool
	followers int
	do        func(l *lifeLab, c fleet.Roles, struck []*boards.Board) error
	onlyOurs  bool // plain etcd does not come back from it
}

var outages = [...]outage{
	{name: "a follower loses power", followers: 1, do: lose},
	{name: "the leader loses power", leader: true, do: lose},
	{name: "two of five lose power, one leads", leader: true, followers: 1, do: lose},
	{name: "two of five are cut off, one leads", leader: true, followers: 1, do: cutOff},
	{name: "the leader's etcd hangs", leader: true, do: hang},
	{name: "the leader restarts in order", leader: true, do: restartInOrder},
	{name: "the leader moves", leader: true, do: move},
	{name: "all voters move", leader: true, followers: 4, do: move, onlyOurs: true},
	{name: "three of five lose power for a moment", leader: true, followers: 2, do: blink},
	{name: "all voters lose power for a moment", leader: true, followers: 4, do: blink},
}

// play is one round of the outage.
func (o outage) play(l *lifeLab) figures {
	l.T.Helper()
	defer l.Heal()
	choose := follower
	if o.leader {
		choose = leader
	}
	c := l.startWaiters(l.found(outageVoters, l.Boards()), choose)
	defer thaw(c.Leader)
	var struck []*boards.Board
	if o.leader {
		struck = append(struck, c.Leader)
	}
	struck = append(struck, c.Followers[:o.followers]...)
	w := l.pulse(lastFollower(c))
	event := time.Now()
	if err := o.do(l, c, struck); err != nil {
		l.T.Fatalf("%s: %v", l.way.name(), err)
	}
	w.Follow(lastFollower(c))
	return l.finish(w, event, event.Add(watchedFor))
}

func lose(_ *lifeLab, _ fleet.Roles, struck []*boards.Board) error {
	boards.Vanish(struck...)
	return nil
}

func cutOff(l *lifeLab, _ fleet.Roles, struck []*boards.Board) error {
	var numbers []int
	for _, b := range struck {
		numbers = append(numbers, b.Index)
	}
	l.Split(numbers...)
	return nil
}

func hang(_ *lifeLab, c fleet.Roles, _ []*boards.Board) error {
	for pid, line := range c.Leader.Processes() {
		if strings.Contains(line, "etcd --name ") && !strings.Contains(line, "nsenter") {
			return testproc.Stop(pid)
		}
	}
	for _, pid := range fleet.Etcds(c.Leader) {
		return testproc.Stop(pid)
	}
	return fmt.Errorf("no etcd runs on board %d", c.Leader.Index)
}

// thaw continues a board's programs and their parents. The nsenter above a stopped program stops itself, and a power
// cut would wait for it for ever.
func thaw(b *boards.Board) {
	for pid := range b.Processes() {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // the program may have ended
		_, rest, _ := strings.Cut(string(status), "\nPPid:")
		var parent int
		if _, err := fmt.Sscan(rest, &parent); err == nil && parent > 1 {
			_ = syscall.Kill(pid, syscall.SIGCONT)
			_ = syscall.Kill(parent, syscall.SIGCONT)
		}
	}
}

func restartInOrder(l *lifeLab, c fleet.Roles, _ []*boards.Board) error {
	return l.way.restart(l.T.Context(), c.Leader)
}

func move(l *lifeLab, c fleet.Roles, struck []*boards.Board) error {
	// Other addresses in each round: the ARP tables still know who had the former ones.
	for _, b := range struck {
		b.SetAddress(netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 77, byte(3 + l.round), byte(10 + b.Index)}), 16))
	}
	l.waiters[direct].Follow(lastFollower(c))
	ctx, cancel := context.WithTimeout(l.T.Context(), fleet.Patience)
	defer cancel()
	return l.way.moved(ctx, c, struck...)
}

func blink(l *lifeLab, _ fleet.Roles, struck []*boards.Board) error {
	boards.Vanish(struck...)
	for _, b := range struck {
		b.Plug()
		b.PowerOn()
	}
	l.way.back(struck...)
	return nil
}
