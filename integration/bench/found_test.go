package bench

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// BenchmarkFound measures how long a fleet takes from nothing to a cluster that works, next to three stock etcd
// servers with a static initial-cluster that are started at once by hand on the same kind of boards. The two take
// turns, so that a slower or busier minute of the machine falls on both.
//
// The clock runs from just before the last agent (of four) or etcd (of three) is started until a put was accepted
// through every one of the three members: process start, discovery, agreement, certificates and etcd for the one,
// process start and etcd for the other, which finds its certificates and its list ready. Both times include turning
// access control on. The boards are up before,
// with empty disks. The processes are started one right after the other; how much earlier the first one was is
// printed. All of them share this machine's processors, so what costs processor time weighs more than on boards of
// their own.
//
// The ratio is printed and not judged: on a busy machine it says nothing.
func BenchmarkFound(b *testing.B) {
	rounds := setting(b, roundsEnv, defaultRounds)
	ours := newFounding(fleet.NewAlone(b, 4))
	if err := fleet.Build("etcd", stockEtcd); err != nil {
		b.Fatal(err)
	}
	byHand := newPlain(fleet.NewAlone(b, 4))
	var our, plain timings
	var steps phases
	for n := range rounds {
		our = append(our, ours.round(n, &steps))
		plain = append(plain, byHand.round(n))
	}
	x, y := spreadOf(our.runs()), spreadOf(plain.runs())
	median, mean := ratio(x.at(0.5), y.at(0.5)), ratio(x.mean(), y.mean())
	// Ten lines at most: package testing cuts the output of a benchmark to that.
	b.Log(strings.Join([]string{
		fmt.Sprintf("ms from the start of the last process to a put through each of three members, TLS, empty disks, "+
			"%d rounds each:", rounds),
		foundTable(x, y),
		"founding, in order: " + inMilliseconds(our.runs()),
		"by hand, in order:  " + inMilliseconds(plain.runs()),
		fmt.Sprintf("the first process was started %v before the last here, %v there (medians)", our.lead(),
			plain.lead()),
		"founding, medians from the start of the last agent to the last board's line: " + steps.String(),
	}, "\n"))
	b.ReportMetric(0, "ns/op") // the whole of it, with wiping and booting, tells nothing
	b.ReportMetric(median, "ratio-of-medians")
	b.ReportMetric(mean, "ratio-of-means")
	b.ReportMetric(float64(x.at(0.5).Milliseconds()), "founding-ms")
	b.ReportMetric(float64(y.at(0.5).Milliseconds()), "by-hand-ms")
}

// founding is a lab in which fleets of four boards with three voters are founded, one after the other.
type founding struct {
	*fleet.Fleet
	profile []byte
}

func newFounding(f *fleet.Fleet) *founding {
	f.T.Helper()
	seeds := []string{f.Board(1).Address(), f.Board(2).Address()}
	return &founding{f, fleet.Profile{Cluster: "lab", Secret: f.NewSecret(), Boards: 4, Voters: 3, Seeds: seeds}.YAML()}
}

// round founds a fleet on empty disks.
func (f *founding) round(n int, steps *phases) timing {
	f.T.Helper()
	f.StartOver()
	args := []string{"run"} // as the unit starts it
	if os.Getenv(logsEnv) != "" {
		args = append(args, "--log-level", "debug")
	}
	for _, b := range f.Boards() {
		b.WriteFile("/etc/muster/profile.yaml", f.profile, 0o600)
	}
	before := f.Logged()
	// Which three become voters is the fleet's choice, so all four are asked.
	took := clock(f.Fleet, f.Boards(), func(b *boards.Board) { b.Start(args...) }, prober{f.Board(4), f.identity},
		f.Boards())
	f.PowerCut()
	logs := f.LogsSince(before)
	steps.add(took.last, logs)
	keepLogs(f.Fleet, fmt.Sprintf("founding-%d", n), logs)
	return took
}

// identity is the certificate that the fourth board made for itself; nil before it did.
func (f *founding) identity() *tls.Config {
	const dir = "/var/lib/muster/pki/"
	config, err := fleet.TLSFrom(f.Board(4), dir+"ca.pem", dir+"agent.pem", dir+"agent-key.pem")
	if err != nil {
		return nil
	}
	return config
}

// round starts three etcd on empty disks.
func (p *plain) round(n int) timing {
	p.T.Helper()
	p.StartOver()
	before := p.Logged()
	took := clock(p.Fleet, p.members, func(b *boards.Board) { p.start(b) }, prober{p.Board(4), p.identity}, p.members)
	client, err := prober{from: p.Board(4)}.client(p.T.Context(), p.members[0], p.identity())
	if err != nil {
		p.T.Fatal(err)
	}
	defer client.Close()
	if err := enableAccessControl(p.T.Context(), client); err != nil {
		p.T.Fatal(err)
	}
	took.put = time.Now()
	p.PowerCut()
	keepLogs(p.Fleet, fmt.Sprintf("by-hand-%d", n), p.LogsSince(before))
	return took
}

// clock starts something on boards one right after the other, and waits for three members that work.
func clock(f *fleet.Fleet, on []*boards.Board, start func(*boards.Board), through prober, ask []*boards.Board) timing {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
	defer cancel()
	var took timing
	for i, b := range on {
		took.last = time.Now()
		if i == 0 {
			took.first = took.last
		}
		start(b)
	}
	var err error
	if took.put, err = through.untilPuts(ctx, 3, ask); err != nil {
		f.T.Fatal(err)
	}
	return took
}

// foundTable is one row for each of the two, and their ratio.
func foundTable(ours, byHand spread) string {
	row := func(name string, s spread) []string {
		cells := []string{name}
		for _, d := range []time.Duration{s.at(0), s.at(0.5), s.at(0.75), s.at(1), s.mean()} {
			cells = append(cells, fmt.Sprint(d.Milliseconds()))
		}
		return cells
	}
	return table(
		[]string{"", "min", "median", "p75", "max", "mean"}, row("founding, four boards", ours),
		row("three etcd by hand", byHand),
		[]string{fmt.Sprintf("ratio, aim %.2f", aim), "", ratioCell(ours.at(0.5), byHand.at(0.5)), "", "",
			ratioCell(ours.mean(), byHand.mean())})
}

// timing is one run: when the first and the last process was started, and when the last member took its first put.
type timing struct{ first, last, put time.Time }

type timings []timing

func (t timings) runs() []time.Duration {
	var runs []time.Duration
	for _, one := range t {
		runs = append(runs, one.put.Sub(one.last))
	}
	return runs
}

// lead is the median of what the first process was started before the last.
func (t timings) lead() time.Duration {
	var leads []time.Duration
	for _, one := range t {
		leads = append(leads, one.last.Sub(one.first))
	}
	return spreadOf(leads).at(0.5).Round(100 * time.Microsecond)
}

// steps are the lines of an agent's log which tell that a part of the founding is done, in the order of events. A
// step is done when the last of the boards that ever write its line has written it; a standby starts no etcd.
var steps = [...]struct{ name, line string }{
	{"agents up", "agent started"},
	{"plan known", "the boards agreed on a bootstrap plan"},
	{"etcd requested", "INF bootstrapping "},
	{"etcd ready", "etcd is ready"},
}

// phases collects when each step was done in each round, since the last agent was started.
type phases [len(steps)][]time.Duration

// add reads the steps of a round out of the logs of its boards. Lines without milliseconds say too little to be
// counted: a whole second is longer than all of it.
func (p *phases) add(start time.Time, logs []string) {
	var done [len(steps)]time.Time
	fine := false
	for _, text := range logs {
		for line := range strings.Lines(text) {
			at, ok := fleet.TimeOf(line, start)
			fine = fine || ok && at.Nanosecond() != 0
			for i, step := range steps {
				if ok && strings.Contains(line, step.line) && at.After(done[i]) {
					done[i] = at
				}
			}
		}
	}
	for i, at := range done {
		if fine && !at.IsZero() {
			p[i] = append(p[i], at.Sub(start))
		}
	}
}

func (p phases) String() string {
	var parts []string
	for i, step := range steps {
		if len(p[i]) > 0 {
			parts = append(parts, fmt.Sprintf("%s %d ms", step.name, spreadOf(p[i]).at(0.5).Milliseconds()))
		}
	}
	if parts == nil {
		return "not known, the agents' log lines have no milliseconds"
	}
	return strings.Join(parts, ", ")
}

func TestPhases(t *testing.T) {
	start := time.Date(2026, 3, 1, 23, 59, 59, 900e6, time.UTC)
	one := "23:59:59.950 INF agent started board=1\n" +
		"23:59:59.990 INF the boards agreed on a bootstrap plan\n" +
		"00:00:00.100 INF etcd is ready from=etcd\n"
	other := "23:59:59.930 INF agent started board=2\n" +
		"no time on this one: etcd is ready\n" +
		"00:00:00.000 INF the boards agreed on a bootstrap plan\n"
	var p phases
	p.add(start, []string{one, other})
	if got, want := p.String(), "agents up 50 ms, plan known 100 ms, etcd ready 200 ms"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	var coarse phases
	coarse.add(start, []string{"23:59:59.000 INF agent started board=1\n00:00:00.000 INF etcd is ready\n"})
	if got := coarse.String(); !strings.Contains(got, "not known") {
		t.Errorf("from lines without milliseconds: %q", got)
	}
	lead := timings{{first: start, last: start.Add(7 * time.Millisecond), put: start.Add(107 * time.Millisecond)}}
	if runs := lead.runs(); lead.lead() != 7*time.Millisecond || len(runs) != 1 || runs[0] != 100*time.Millisecond {
		t.Errorf("lead %v, runs %v; want 7ms and 100ms", lead.lead(), runs)
	}
}
