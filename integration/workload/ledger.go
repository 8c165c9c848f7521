package workload

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"
)

// Harm is a kind of damage that routine work must not do to an application.
type Harm string

// The kinds, as the table names them.
const (
	Failover     Harm = "failovers"
	LeaseLost    Harm = "locks and leases lost"
	LoginRefused Harm = "logins refused"
	WatchEnded   Harm = "watches ended"
	EventMissed  Harm = "events missed"
)

const (
	gapAim = time.Second
	// callLimit is far above gapAim, so that a call that hangs shows as a gap.
	callLimit = 5 * time.Second
	// settleLimit covers a failover of Patroni.
	settleLimit = 90 * time.Second
)

// Refusal matches etcd's errors for a client that it does not accept. Streams and logs have only their text.
var Refusal = regexp.MustCompile(`(?i)invalid auth token|authentication failed|permission denied|` +
	`user name (is empty|not found)|revision (of auth store|in header) is old`)

// Ledger runs clients and counts the harm that they suffer, step by step.
type Ledger struct {
	t testing.TB

	mu      sync.Mutex
	clients map[string]time.Time // when each began its last call that succeeded
	quiet   map[string]func(context.Context) error
	now     figures
	steps   []figures
}

// figures are those of one step.
type figures struct {
	step   string
	harms  map[Harm]int
	gaps   map[string]time.Duration // the longest, by the store that was written to
	errors map[string]*failure
}

func newFigures() figures {
	return figures{harms: map[Harm]int{}, gaps: map[string]time.Duration{}, errors: map[string]*failure{}}
}

// NewLedger returns a ledger that prints its table when the test ends.
func NewLedger(t testing.TB) *Ledger {
	l := &Ledger{t: t, clients: map[string]time.Time{}, quiet: map[string]func(context.Context) error{},
		now: newFigures()}
	t.Cleanup(func() { t.Logf("the aim is 0 for each count, and %v for each gap:\n%s", gapAim, l.table()) })
	return l
}

// Count notes one harm to a client.
func (l *Ledger) Count(harm Harm, client string, why error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.now.harms[harm]++
	l.now.note(fmt.Sprintf("%s: %s: %v", harm, client, why))
}

func (f figures) note(text string) {
	if f.errors[text] == nil {
		f.errors[text] = &failure{first: time.Now()}
	}
	f.errors[text].times++
}

// Caller is a client that makes the same call again and again.
type Caller struct {
	Name  string
	Store string // what the call writes to; "" if its gaps do not count
	Pause time.Duration
	Call  func(context.Context) error
}

// Repeat runs a caller until stop or the end of the test.
func (l *Ledger) Repeat(c Caller) (stop func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.clients[c.Name] = time.Time{}
	return l.background(func(ctx context.Context) {
		var last time.Time
		for ctx.Err() == nil {
			began := time.Now()
			err := bounded(ctx, c.Call)
			if ctx.Err() == nil {
				l.record(c, began, last, err)
			}
			if err == nil {
				last = time.Now()
			}
			time.Sleep(c.Pause)
		}
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.clients, c.Name)
	})
}

// record notes the outcome of a call. last is the end of the caller's previous success.
func (l *Ledger) record(c Caller, began, last time.Time, err error) {
	if err != nil && Refusal.MatchString(err.Error()) {
		l.Count(LoginRefused, c.Name, err)
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.now.note(fmt.Sprintf("%s: %v", c.Name, err))
		return
	}
	l.clients[c.Name] = began
	if gap := time.Since(last); c.Store != "" && !last.IsZero() {
		l.now.gaps[c.Store] = max(l.now.gaps[c.Store], gap)
		if gap > gapAim {
			l.now.note(fmt.Sprintf("%s: wrote again after %.2f s", c.Name, gap.Seconds()))
		}
	}
}

func bounded(ctx context.Context, call func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, callLimit)
	defer cancel()
	return call(ctx)
}

func (l *Ledger) background(work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var running sync.WaitGroup
	running.Go(func() { work(ctx) })
	stop = func() { cancel(); running.Wait() }
	l.t.Cleanup(stop)
	return stop
}

// Settle waits until every client has succeeded with a new call, and so has noticed what it lost.
func (l *Ledger) Settle() {
	l.t.Helper()
	for from := time.Now(); ; time.Sleep(20 * time.Millisecond) {
		l.mu.Lock()
		behind := maps.Clone(l.clients)
		l.mu.Unlock()
		maps.DeleteFunc(behind, func(_ string, at time.Time) bool { return at.After(from) })
		if len(behind) == 0 {
			return
		}
		if time.Since(from) > settleLimit {
			l.t.Errorf("these clients have not worked for %v: %q", settleLimit, slices.Sorted(maps.Keys(behind)))
			return
		}
	}
}

// Step does some work, and fails the test if a client was harmed since the step before. Gaps are only printed: they
// depend on how busy this machine is.
func (l *Ledger) Step(name string, work func()) {
	l.t.Helper()
	defer l.endStep(name, time.Now()) // also if the work ends the test
	work()
	l.Settle()
}

func (l *Ledger) endStep(name string, began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.now
	f.step = name
	l.steps, l.now = append(l.steps, f), newFigures()
	var lines []string
	for text, e := range f.errors {
		lines = append(lines, fmt.Sprintf("\n%s, %d times: %s", e.first.Format("15:04:05.000"), e.times, text))
	}
	slices.Sort(lines)
	l.t.Logf("step %q took %v%s", name, time.Since(began).Round(time.Second), strings.Join(lines, ""))
	if len(f.harms) > 0 {
		l.t.Errorf("step %q harmed applications: %v", name, f.harms)
	}
}

func (l *Ledger) table() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	harms := []Harm{Failover, LeaseLost, LoginRefused, WatchEnded, EventMissed}
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "step")
	for _, harm := range harms {
		fmt.Fprintf(w, "\t%s", harm)
	}
	fmt.Fprintln(w, "\tlongest gap in writes")
	for _, f := range l.steps {
		fmt.Fprint(w, f.step)
		for _, harm := range harms {
			fmt.Fprintf(w, "\t%d", f.harms[harm])
		}
		var gaps []string
		for _, store := range slices.Sorted(maps.Keys(f.gaps)) {
			gaps = append(gaps, fmt.Sprintf("%s %.2f s", store, f.gaps[store].Seconds()))
		}
		fmt.Fprintf(w, "\t%s\n", strings.Join(gaps, ", "))
	}
	_ = w.Flush() // into memory
	return text.String()
}
