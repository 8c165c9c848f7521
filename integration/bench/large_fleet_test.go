package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
)

const (
	// largeFleetEnv overrides the number of boards.
	largeFleetEnv     = "MUSTER_BOARDS"
	defaultLargeFleet = 150
	// largeFleetRate is how many agents start in a second. A start costs the fleet about 0.2 s of processor time.
	largeFleetRate = 2
	// largeFleetGate is the rollout's health gate. The two cores use it to work off the news of a batch.
	largeFleetGate = 5 * time.Second
	// largeFleetLimit is how long one step may take; the rollout takes longest.
	largeFleetLimit = 15 * time.Minute
	// idleAim is the most that an idle standby may cost, as a ratio to one among five boards.
	idleAim = 1.3
)

// largeFleet is a fleet that is too large to ask all its boards again and again.
type largeFleet struct {
	*fleet.Fleet
	profile fleet.Profile
	begun   time.Time
}

func newLargeFleet(b *testing.B, n int) *largeFleet {
	f := fleet.NewAlone(b, n, boards.WithStaticNeighbours()).Within(scaleLimit)
	return &largeFleet{Fleet: f, begun: time.Now(), profile: fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: n,
		Voters: 3, HealthyFor: largeFleetGate,
		Seeds: []string{f.Board(1).Address(), f.Board(2).Address(), f.Board(3).Address()}}}
}

// BenchmarkLargeFleet takes 150 agents through a founding, a power cut of all, an idle minute and a rollout of
// settings. A fleet of five idles beside them as the baseline. It fails if the fleet does not become whole, founds a
// second cluster, loses a write or leaves a board without the setting.
func BenchmarkLargeFleet(b *testing.B) {
	c := newLargeFleet(b, setting(b, largeFleetEnv, defaultLargeFleet))
	defer func() {
		var logs []string
		for _, board := range c.Boards() {
			logs = append(logs, board.Log())
		}
		keepLogs(c.Fleet, "large-fleet", logs)
	}()
	roles := c.start("founded")
	same := outside.OneCluster(c.Members(roles.Leader).Cluster())
	c.Must(roles.Leader, "agent", "etcdctl", "put", "before", "the cut")

	c.PowerCut()
	roles = c.start("back after a power cut", same)
	if got := c.Must(roles.Leader, "agent", "etcdctl", "get", "before"); !strings.Contains(got, "the cut") {
		b.Fatalf("the write from before the power cut is lost: %q", got)
	}

	c.awaitKeys()
	c.say("all boards have each other's keys")

	// The baseline's agents have restarted too, and their first seconds are over.
	few := newLargeFleet(b, 5)
	few.start("founded")
	few.PowerCut()
	baseline := few.start("back after a power cut").Standbys
	few.UntilSilent(b.Context())
	c.UntilSilent(b.Context())
	c.say("idle for %v", scaleIdle)
	small, large := watchIdle(few.Fleet, baseline), watchIdle(c.Fleet, roles.Standbys)
	time.Sleep(scaleIdle) // the measurement itself
	fmt.Println(idleRatios(len(c.Boards()), small(), large()))
	few.PowerCut()

	c.roll(roles, same)
	b.ReportMetric(0, "ns/op")
}

// say prints progress at once. Package testing would hold it back until the end.
func (c *largeFleet) say(format string, args ...any) {
	fmt.Printf("%4.0f s, %d boards: %s\n", time.Since(c.begun).Seconds(), len(c.Boards()), fmt.Sprintf(format, args...))
}

// start starts all agents at largeFleetRate, and waits until the fleet is whole.
func (c *largeFleet) start(what string, want ...outside.Condition) fleet.Roles {
	first, tick := time.Now(), time.NewTicker(time.Second/largeFleetRate)
	defer tick.Stop()
	for _, board := range c.Boards() {
		<-tick.C
		c.Run(c.profile.YAML(), board)
	}
	last := time.Now()
	c.say("all agents were started within %.1f s", last.Sub(first).Seconds())
	roles := c.whole(want...)
	c.say("%s, %.1f s after the last start", what, time.Since(last).Seconds())
	return roles
}

// whole asks one board until it sees the fleet whole, and only then all.
func (c *largeFleet) whole(want ...outside.Condition) fleet.Roles {
	n := len(c.Boards())
	c.follow(func(ctx context.Context) error {
		views, err := fleet.Views(ctx, c.Boards()[n-1:])
		if err != nil {
			return err
		}
		return seesAll(n)(views)
	})
	var roles fleet.Roles
	c.follow(func(context.Context) error {
		views := c.views()
		if roles = fleet.RolesOf(c.Boards(), views); roles.Leader == nil {
			return errors.New("no board leads")
		}
		return outside.All(append(want, outside.Settled(3, n-3))...)(views)
	})
	return roles
}

// views asks one board after the other, each until it shows a quorum and healthy members. A status makes a board connect
// to all members, and those of all boards at once would time out.
func (c *largeFleet) views() (all []outside.Status) {
	for _, b := range c.Boards() {
		c.follow(func(ctx context.Context) error {
			s, err := fleet.View(ctx, b)
			if err != nil {
				return err
			}
			if !s.Quorum() || slices.ContainsFunc(s.Members, func(m outside.Member) bool {
				return m.Healthy == nil || !*m.Healthy
			}) {
				return fmt.Errorf("not all members answer: %v", s)
			}
			all = append(all, s)
			return nil
		})
	}
	return all
}

// awaitKeys waits until all boards have exchanged their keys, the last work of a new fleet.
func (c *largeFleet) awaitKeys() {
	c.follow(func(context.Context) error {
		for _, b := range c.Boards() {
			text, err := b.ReadFile("/var/lib/muster/keys.json")
			if n := bytes.Count(text, []byte(`"life"`)); err != nil || n < len(c.Boards())-1 {
				return errors.Join(fmt.Errorf("%s has the keys of %d boards", b.Hostname, n), err)
			}
		}
		return nil
	})
}

// follow looks until probe returns nil, and prints its error every five seconds. It rests longer after a slow look,
// which has taken processor time from the boards.
func (c *largeFleet) follow(probe func(context.Context) error) {
	for begun, said := time.Now(), time.Now(); ; {
		asked := time.Now()
		err := probe(c.T.Context())
		switch {
		case err == nil:
			return
		case time.Since(begun) > largeFleetLimit:
			c.T.Fatalf("after %v: %v", largeFleetLimit, err)
		case time.Since(said) >= 5*time.Second:
			c.say("%.200v", err)
			said = time.Now()
		}
		time.Sleep(min(500*time.Millisecond+2*time.Since(asked), 5*time.Second))
	}
}

// roll changes one setting on all boards while a client writes.
func (c *largeFleet) roll(roles fleet.Roles, same outside.Condition) {
	const value = "max_txn_ops: 512"
	c.profile.Etcd = []string{value}
	from := roles.Leader
	from.WriteFile("/tmp/new.yaml", c.profile.YAML(), 0o600)
	before, w, begun := c.views(), c.Write(roles.Voters...), time.Now()
	c.Must(from, "agent", "profile", "apply", "/tmp/new.yaml", "--yes", "--no-wait")
	c.follow(func(ctx context.Context) error {
		s, err := fleet.View(ctx, from)
		switch p := s.Rollout; {
		case err != nil:
			return err
		case p.State == "halted" || p.State == "failed":
			c.T.Fatal(p.Text)
		case p.State != "idle" || p.Applied != 1:
			return errors.New(p.Text)
		}
		return nil
	})
	took, result := time.Since(begun), w.Stop()
	c.say("a setting was rolled out in %.1f s, with a gate of %v; writes paused for at most %v, and %d failed",
		took.Seconds(), largeFleetGate, result.Gap.Round(time.Millisecond), result.Failed())
	roles = c.whole(same, restartedSince(before), func(views []outside.Status) error {
		for _, s := range views {
			if s.Rollout.Applied != 1 {
				return fmt.Errorf("%s has edition %d", s.Board.Name, s.Rollout.Applied)
			}
		}
		return nil
	})
	if shown := c.Must(roles.Standbys[0], "agent", "profile", "show"); !strings.Contains(shown, value) {
		c.T.Errorf("%s lacks %s", roles.Standbys[0].Hostname, value)
	}
}

func idleRatios(n int, small, large []float64) string {
	rows := [][]string{{"an idle standby", "among 5", fmt.Sprint("among ", n), "ratio", ""}}
	for i, name := range []string{"% of a core", "MB resident", "KiB/s", "packets/s"} {
		ratio, verdict := large[i]/small[i], ""
		if ratio > idleAim {
			verdict = fmt.Sprint("above the aim of ", idleAim)
		}
		rows = append(rows, []string{name, fmt.Sprintf("%.2f", small[i]), fmt.Sprintf("%.2f", large[i]),
			fmt.Sprintf("%.2f", ratio), verdict})
	}
	return table(rows...)
}
