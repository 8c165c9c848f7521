package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/fleet"
	"muster/integration/outside"
)

const (
	// minutesEnv overrides for how many minutes nothing happens.
	minutesEnv     = "MUSTER_MINUTES"
	defaultMinutes = 2
	// ticksPerSecond is the unit of CPU times in /proc (proc_pid_stat(5)); Linux shows 100 everywhere.
	ticksPerSecond = 100
)

// BenchmarkIdle measures what a fleet of three voters does while nothing happens, beside three stock etcd servers at
// the same time on the same kind of boards: lines logged, bytes that go to the disk, processor time. Both have begun
// long enough ago that what belongs to the start is over. The ratios are printed and not judged.
func BenchmarkIdle(b *testing.B) {
	span := time.Duration(setting(b, minutesEnv, defaultMinutes)) * time.Minute
	ours, byHand := idleFleet(b, ""), idlePlain(b)
	ours.UntilAtRest(b.Context())
	logged := ours.Logged()
	before, beforeByHand := usageNow(ours, ours.Boards()), usageNow(byHand.Fleet, byHand.members)
	time.Sleep(span) // the measurement itself
	used, usedByHand := usageNow(ours, ours.Boards()).since(b, before),
		usageNow(byHand.Fleet, byHand.members).since(b, beforeByHand)
	fmt.Println(idleTable(used, usedByHand, span, 3)) // package testing cuts b.Log to ten lines
	if said := strings.Join(ours.LogsSince(logged), ""); said != "" {
		fmt.Printf("the fleet said:\n%s", said)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(used.lines), "lines")
	b.ReportMetric(float64(used.written), "B-written")
}

// idleFleet is a fleet of three that has found its place. Its boards have pages by default, or none with page "off".
func idleFleet(b *testing.B, page string) *fleet.Fleet {
	f := fleet.NewAlone(b, 3)
	profile := fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 3, Voters: 3, Page: page,
		Seeds: []string{f.Board(1).Address()}}.YAML()
	f.Run(profile, f.Boards()...)
	f.Await("a fleet of three voters", f.Boards(), outside.Settled(3, 0))
	return f
}

// idlePlain is a cluster of stock etcd that takes writes.
func idlePlain(b *testing.B) *plain {
	if err := fleet.Build("etcd", stockEtcd); err != nil {
		b.Fatal(err)
	}
	p := newPlain(fleet.NewAlone(b, 4))
	for _, m := range p.members {
		p.start(m)
	}
	if _, err := (prober{p.Board(4), p.identity}).untilPuts(b.Context(), 3, p.members); err != nil {
		b.Fatal(err)
	}
	return p
}

// idleTable is one row per figure, by hour and board.
func idleTable(ours, byHand usage, span time.Duration, n int) string {
	hourly := float64(time.Hour) / float64(span) / float64(n)
	row := func(name string, x, y float64) []string {
		return []string{name, fmt.Sprintf("%.1f", x*hourly), fmt.Sprintf("%.1f", y*hourly), ratioCell(x, y)}
	}
	percent := func(d time.Duration) string {
		return fmt.Sprintf("%.2f", 100*d.Seconds()/span.Seconds()/float64(n))
	}
	return fmt.Sprintf("by hour and board, from %v of %d boards each; the agent and its etcd together\n", span, n) +
		table(
			[]string{"", "ours", "plain etcd", "ratio"},
			row("lines logged", float64(ours.lines), float64(byHand.lines)),
			row("KiB written to the disk", float64(ours.written)/1024, float64(byHand.written)/1024),
			row("  of that the agent", float64(ours.kept)/1024, float64(byHand.written)/1024),
			row("processor time, s", ours.cpu.Seconds(), byHand.cpu.Seconds()),
			row("  without the agent", (ours.cpu-ours.agent).Seconds(), byHand.cpu.Seconds()),
			[]string{"  in percent of one core", percent(ours.cpu), percent(byHand.cpu)},
			[]string{"  of that the agent", percent(ours.agent)})
}

func TestIdleTable(t *testing.T) {
	text := idleTable(usage{lines: 0, written: 2048, cpu: 6 * time.Second, agent: 1500 * time.Millisecond, kept: 512},
		usage{lines: 3, written: 1024, cpu: 3 * time.Second}, time.Minute, 3)
	for i, want := range []string{
		"ours plain etcd ratio", "lines logged 0.0 60.0 0.00", "KiB written to the disk 40.0 20.0 2.00",
		"of that the agent 10.0 20.0 0.50",
		"processor time, s 120.0 60.0 2.00", "without the agent 90.0 60.0 1.50",
		"in percent of one core 3.33 1.67", "of that the agent 0.83",
	} {
		if got := strings.Join(strings.Fields(strings.Split(text, "\n")[i+1]), " "); got != want {
			t.Errorf("%q, want %q in\n%s", got, want, text)
		}
	}
}
