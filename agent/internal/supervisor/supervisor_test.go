package supervisor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// until handles reports until the condition holds.
func (e *Etcd) until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	late := time.After(60 * time.Second)
	for !ok() {
		select {
		case r := <-e.Reports:
			e.Handle(time.Now(), r)
		case <-late:
			t.Fatalf("never %s; %+v", what, e.Facts(time.Now()))
		}
	}
}

func (e *Etcd) isIn(s bootstrap.ProcState) func() bool {
	return func() bool { return e.Facts(time.Now()).Proc == s }
}

// testSupervisor runs this test binary as the child.
func testSupervisor(t *testing.T) *Etcd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	e := New([]string{exe, "etcd"}, zerolog.New(t.Output()))
	t.Cleanup(func() {
		if err := e.Shutdown(); err != nil {
			t.Errorf("the child ended with %v", err)
		}
	})
	return e
}

// ended checks the state after a requested stop, which must not count as a crash.
func (e *Etcd) ended(t *testing.T) {
	t.Helper()
	f := e.Facts(time.Now())
	if f.Proc != bootstrap.ProcStopped || f.Crashes != 0 || f.LastWords != "" || f.Fault != bootstrap.FaultNone ||
		f.Ended.IsZero() || f.Progress != nil || f.PeerURL != "" {
		t.Errorf("after a requested end: %+v", f)
	}
	if e.child != nil || e.ready || e.stopping {
		t.Errorf("child %v, ready %v, ending %v", e.child, e.ready, e.stopping)
	}
}

func TestEndBeforeItStarts(t *testing.T) {
	for _, abrupt := range []bool{false, true} {
		e := testSupervisor(t)
		c := singleMember(t)
		e.Start(t.Context(), c, func(ctx context.Context) error { <-ctx.Done(); return nil })
		e.Stop(abrupt)
		e.Stop(abrupt)
		e.until(t, "ended", e.isIn(bootstrap.ProcStopped))
		e.ended(t)
		if wholefile.Exists(c.Dir) {
			t.Error("etcd was started all the same")
		}
	}
}

func TestEndWhileItStarts(t *testing.T) {
	for name, handled := range map[string]bool{"its report is on the way": false, "it is known": true} {
		for _, abrupt := range []bool{false, true} {
			e := testSupervisor(t)
			e.Start(t.Context(), singleMember(t), nil)
			var spawned Report
			select {
			case spawned = <-e.Reports:
			case <-time.After(60 * time.Second):
				t.Fatal("never spawned")
			}
			if spawned.spawned == nil {
				t.Fatalf("%s: first of all it reports %+v", name, spawned)
			}
			if handled {
				e.Handle(time.Now(), spawned)
				e.Stop(abrupt)
			} else {
				e.Stop(abrupt)
				e.Handle(time.Now(), spawned)
			}
			e.until(t, "ended", e.isIn(bootstrap.ProcStopped))
			e.ended(t)
		}
	}
}

func TestEndWhileItRuns(t *testing.T) {
	e := testSupervisor(t)
	c := singleMember(t)
	for i, abrupt := range []bool{false, true, false} {
		e.Start(t.Context(), c, nil)
		if f := e.Facts(time.Now()); f.Proc != bootstrap.ProcStarting || f.PeerURL != c.PeerURL || f.Progress != nil {
			t.Errorf("%d: starting: %+v", i, f)
		}
		e.until(t, "running", e.isIn(bootstrap.ProcRunning))
		if !e.ready && e.Facts(time.Now()).Quorum != bootstrap.QuorumLost {
			t.Errorf("%d: a quorum before it is ready: %+v", i, e.Facts(time.Now()))
		}
		e.until(t, "the leader", func() bool { return e.ready && e.reported.progress != nil })
		if p := e.Facts(time.Now()).Progress; len(p) != 1 || !p[0].InSync {
			t.Errorf("%d: progress %+v", i, p)
		}
		e.Stop(abrupt)
		e.Stop(!abrupt)
		e.until(t, "ended", e.isIn(bootstrap.ProcStopped))
		e.ended(t)
		// Later starts find a log and need no bootstrap flags.
		c.InitialCluster, c.Token, c.State = "", "", ""
	}
}

func TestEndWithoutChild(t *testing.T) {
	e := New(nil, zerolog.Nop())
	e.Stop(false)
	if e.stopping {
		t.Error("nothing runs, and it is ending")
	}
	e.Handle(time.Now(), Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}})
	e.Stop(true)
	if e.stopping || e.Facts(time.Now()).Proc != bootstrap.ProcBackoff {
		t.Errorf("it is in back-off, and a request ends it: %+v", e.Facts(time.Now()))
	}
}

func TestRemovedMemberIsNotACrash(t *testing.T) {
	now := time.Now()
	e := New(nil, zerolog.Nop())
	e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}})
	e.proc, e.ready, e.reported.progress = bootstrap.ProcRunning, true, []bootstrap.Progress{{Member: "m"}}
	_, ended := e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitStopped, Code: etcd.CodeStopped,
		LastWords: "the server stopped"}})
	f := e.Facts(now)
	if !ended || f.Proc != bootstrap.ProcStopped || f.Crashes != 1 || f.Fault != bootstrap.FaultRemoved ||
		!f.Ended.Equal(now) || f.Progress != nil || f.LastWords == "" {
		t.Errorf("%v, %+v; want stopped at once, no further crash, and what it was", ended, f)
	}
	if e.child != nil || e.ready {
		t.Errorf("child %v, ready %v", e.child, e.ready)
	}
}

func TestFaultStaysUntilItIsReady(t *testing.T) {
	for words, want := range map[string]bootstrap.Fault{
		"write: no space left on device":                         bootstrap.FaultFull,
		"open: read-only file system":                            bootstrap.FaultReadOnly,
		"walpb: crc mismatch":                                    bootstrap.FaultDamaged,
		"listen tcp: address already in use":                     bootstrap.FaultPort,
		"read: input/output error":                               bootstrap.FaultIO,
		"entry 17 conflict with committed entry [committed(20)]": bootstrap.FaultConflict,
		"something else":                                         bootstrap.FaultNone,
	} {
		now := time.Now()
		e := New(nil, zerolog.Nop())
		fault := func() bootstrap.Fault { return e.Facts(now).Fault }
		e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal, LastWords: words}})
		if fault() != want {
			t.Errorf("%s: %v, want %v", words, fault(), want)
		}
		// Stopping the next child before it is ready does not clear the fault.
		e.proc, e.stopping = bootstrap.ProcStarting, true
		e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitRequested}})
		e.proc = bootstrap.ProcStarting
		e.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventStarted}})
		if fault() != want || e.crashes != 1 {
			t.Errorf("%s: %v after a requested end and another start, %d crashes", words, fault(), e.crashes)
		}
		e.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventReady}})
		if f := e.Facts(now); f.Fault != bootstrap.FaultNone || f.LastWords != "" {
			t.Errorf("%s: ready, and %+v", words, f)
		}
	}
	e := New(nil, zerolog.Nop())
	e.Handle(time.Now(), Report{Exit: &etcd.Exit{Kind: etcd.ExitDiverged}})
	if got := e.Facts(time.Now()).Fault; got != bootstrap.FaultDiverged {
		t.Errorf("%v, want diverged", got)
	}
}

// These faults do not go away by themselves.
func TestLastingFaultsAreSeldomRetried(t *testing.T) {
	for words, lasting := range map[string]bool{"entry 17 conflict with committed entry [committed(20)]": true,
		"something else": false} {
		now := time.Now()
		e := New(nil, zerolog.Nop())
		e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitPanic, LastWords: words}})
		if got := e.retryAt.Sub(now) >= time.Minute; got != lasting {
			t.Errorf("%s: again after %v", words, e.retryAt.Sub(now))
		}
	}
}

// The log may have been truncated since an earlier child reported its position, so that position must be dropped.
func TestPositionComesFromThePresentChild(t *testing.T) {
	now, position := time.Now(), bootstrap.LogPosition{Term: 3, Index: 70}
	report := Report{Event: etcd.Event{Kind: etcd.EventPosition, Position: position}}
	for name, end := range map[string]func(*Etcd){
		"it crashed": func(e *Etcd) { e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}}) },
		"it was ended": func(e *Etcd) {
			e.stopping = true
			e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitRequested}})
		},
		"it was removed":   func(e *Etcd) { e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitStopped}}) },
		"it never started": func(e *Etcd) { e.Handle(now, Report{err: net.ErrClosed}) },
		"the next starts": func(e *Etcd) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			e.Start(ctx, etcd.Config{}, nil)
			e.workers.Wait()
		},
	} {
		e := New(nil, zerolog.Nop())
		e.Handle(now, report)
		if e.reported.position != position {
			t.Errorf("%s: told %v, and it knows %v", name, position, e.reported.position)
		}
		if end(e); e.reported.position != (bootstrap.LogPosition{}) {
			t.Errorf("%s: still %v", name, e.reported.position)
		}
	}
}

func TestResetClearsCrashes(t *testing.T) {
	now := time.Now()
	e := New(nil, zerolog.Nop())
	for range 3 {
		e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal, LastWords: "walpb: crc mismatch"}})
	}
	e.Reset()
	if f := e.Facts(now); f.Proc != bootstrap.ProcStopped || f.Crashes != 0 || f.Fault != bootstrap.FaultNone ||
		f.LastWords != "" || !f.Ended.IsZero() || f.Progress != nil {
		t.Errorf("it remembers %+v", f)
	}
	if e.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}}); e.retryAt.Sub(now) > 2*time.Second {
		t.Errorf("the first crash on other data waits %v", e.retryAt.Sub(now))
	}
}

func TestProgressOnlyWhileLeading(t *testing.T) {
	now := time.Now()
	e := New(nil, zerolog.Nop())
	report := func(p []bootstrap.Progress) []bootstrap.Progress {
		e.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventProgress, Progress: p}})
		return e.Facts(now).Progress
	}
	got := report([]bootstrap.Progress{{Member: "m1", Active: true, InSync: true, Match: 9},
		{Member: "m2", Snapshot: true}})
	want := []bootstrap.Progress{{Member: "m1", Active: true, InSync: true, Match: 9}, {Member: "m2", Snapshot: true}}
	if !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := report(nil); got != nil {
		t.Errorf("it leads no more, and knows %+v", got)
	}
	report([]bootstrap.Progress{{Member: "m1"}})
	e.Handle(now, Report{err: net.ErrClosed})
	if got := e.Facts(now).Progress; got != nil {
		t.Errorf("it ended, and knows %+v", got)
	}
}

func TestEveryRequestedEndMovesClientsWhileEtcdStillAnswers(t *testing.T) {
	for name, end := range map[string]func(*Etcd){
		"etcd alone ends": func(e *Etcd) {
			e.Stop(false)
			e.until(t, "ended", e.isIn(bootstrap.ProcStopped))
		},
		"the agent ends": func(e *Etcd) { _ = e.Shutdown() },
	} {
		e, c := testSupervisor(t), singleMember(t)
		asked := errors.New("the clients were not moved")
		e.Drain = func() { _, asked = etcd.Probe(context.Background(), c.PeerURL, etcd.TLSFiles{}) }
		e.Start(t.Context(), c, nil)
		e.until(t, "ready", func() bool { return e.ready })
		if end(e); asked != nil {
			t.Errorf("%s: %v", name, asked)
		}
	}
}

func TestCrashCountEndsAfterALongRun(t *testing.T) {
	now := time.Now()
	e := New(nil, zerolog.Nop())
	die := func(kind etcd.ExitKind) time.Duration {
		e.Handle(now, Report{Exit: &etcd.Exit{Kind: kind}})
		return e.retryAt.Sub(now)
	}
	ready := func() { e.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventReady}}) }
	var last time.Duration
	for range 4 {
		ready()
		now = now.Add(time.Second)
		wait := die(etcd.ExitFatal)
		if wait <= last {
			t.Errorf("it dies each time it is ready, and waits %v after %v", wait, last)
		}
		last = wait
	}
	ready()
	now = now.Add(time.Minute + time.Second)
	if wait := die(etcd.ExitKilled); e.crashes != 1 || wait > 2*time.Second {
		t.Errorf("after it served for long: %d crashes, %v", e.crashes, wait)
	}
	if wait := die(etcd.ExitDiverged); wait < time.Minute {
		t.Errorf("data that differs is served again after %v", wait)
	}
	if die(etcd.ExitRequested); e.lastExit.LastWords == "" || e.Facts(now).Proc != bootstrap.ProcBackoff {
		t.Errorf("a stop that nobody here requested is not told: %+v", e.lastExit)
	}
}

// singleMember configures a one-member cluster without TLS, at a loopback address derived from the process ID so that
// test processes do not collide.
func singleMember(t *testing.T) etcd.Config {
	host := fmt.Sprintf("http://127.9.%d.%d", os.Getpid()/250%250, 1+os.Getpid()%250)
	return etcd.Config{Name: "one", Dir: filepath.Join(t.TempDir(), "etcd"), PeerURL: host + ":2380",
		ClientURL: host + ":2379", InitialCluster: "one=" + host + ":2380", Token: "t", State: "new",
		Heartbeat: 50 * time.Millisecond, Election: 500 * time.Millisecond}
}
