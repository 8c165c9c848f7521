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

	"muster/agent/wholefile"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// until waits until what the runner has heard meets the condition.
func (r *Etcd) until(t *testing.T, what string, ok func() bool) {
	t.Helper()
	late := time.After(60 * time.Second)
	for !ok() {
		select {
		case n := <-r.Reports:
			r.Handle(time.Now(), n)
		case <-late:
			t.Fatalf("never %s; %+v", what, r.Facts(time.Now()))
		}
	}
}

func (r *Etcd) isIn(s bootstrap.ProcState) func() bool {
	return func() bool { return r.Facts(time.Now()).Proc == s }
}

// testSupervisor runs this test binary as the child.
func testSupervisor(t *testing.T) *Etcd {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	r := New([]string{exe, "etcd"}, zerolog.New(t.Output()))
	t.Cleanup(func() {
		if err := r.Shutdown(); err != nil {
			t.Errorf("the child ended with %v", err)
		}
	})
	return r
}

// ended checks that a child ended by an order, which is no crash.
func (r *Etcd) ended(t *testing.T) {
	t.Helper()
	f := r.Facts(time.Now())
	if f.Proc != bootstrap.ProcStopped || f.Crashes != 0 || f.LastWords != "" || f.Fault != bootstrap.FaultNone ||
		f.Ended.IsZero() || f.Progress != nil || f.PeerURL != "" {
		t.Errorf("after an ordered end: %+v", f)
	}
	if r.child != nil || r.ready || r.stopping {
		t.Errorf("child %v, ready %v, ending %v", r.child, r.ready, r.stopping)
	}
}

func TestEndBeforeItStarts(t *testing.T) {
	for _, abrupt := range []bool{false, true} {
		r := testSupervisor(t)
		c := alone(t)
		r.Start(t.Context(), c, func(ctx context.Context) { <-ctx.Done() })
		r.Stop(abrupt)
		r.Stop(abrupt)
		r.until(t, "ended", r.isIn(bootstrap.ProcStopped))
		r.ended(t)
		if wholefile.Exists(c.Dir) {
			t.Error("etcd was started all the same")
		}
	}
}

func TestEndWhileItStarts(t *testing.T) {
	for name, heard := range map[string]bool{"its report is on the way": false, "it is known": true} {
		for _, abrupt := range []bool{false, true} {
			r := testSupervisor(t)
			r.Start(t.Context(), alone(t), nil)
			var spawned Report
			select {
			case spawned = <-r.Reports:
			case <-time.After(60 * time.Second):
				t.Fatal("never spawned")
			}
			if spawned.spawned == nil {
				t.Fatalf("%s: first of all it reports %+v", name, spawned)
			}
			if heard {
				r.Handle(time.Now(), spawned)
				r.Stop(abrupt)
			} else {
				r.Stop(abrupt)
				r.Handle(time.Now(), spawned)
			}
			r.until(t, "ended", r.isIn(bootstrap.ProcStopped))
			r.ended(t)
		}
	}
}

func TestEndWhileItRuns(t *testing.T) {
	r := testSupervisor(t)
	c := alone(t)
	for i, abrupt := range []bool{false, true, false} {
		r.Start(t.Context(), c, nil)
		if f := r.Facts(time.Now()); f.Proc != bootstrap.ProcStarting || f.PeerURL != c.PeerURL || f.Progress != nil {
			t.Errorf("%d: starting: %+v", i, f)
		}
		r.until(t, "running", r.isIn(bootstrap.ProcRunning))
		if !r.ready && r.Facts(time.Now()).Quorum != bootstrap.QuorumLost {
			t.Errorf("%d: a quorum before it is ready: %+v", i, r.Facts(time.Now()))
		}
		r.until(t, "the leader", func() bool { return r.ready && r.reported.progress != nil })
		if p := r.Facts(time.Now()).Progress; len(p) != 1 || !p[0].InSync {
			t.Errorf("%d: progress %+v", i, p)
		}
		r.Stop(abrupt)
		r.Stop(!abrupt)
		r.until(t, "ended", r.isIn(bootstrap.ProcStopped))
		r.ended(t)
		// The log is there from now on.
		c.InitialCluster, c.Token, c.State = "", "", ""
	}
}

func TestEndWithoutChild(t *testing.T) {
	r := New(nil, zerolog.Nop())
	r.Stop(false)
	if r.stopping {
		t.Error("nothing runs, and it is ending")
	}
	r.Handle(time.Now(), Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}})
	r.Stop(true)
	if r.stopping || r.Facts(time.Now()).Proc != bootstrap.ProcBackoff {
		t.Errorf("it is in back-off, and an order ends it: %+v", r.Facts(time.Now()))
	}
}

func TestRemovedMemberIsNotACrash(t *testing.T) {
	now := time.Now()
	r := New(nil, zerolog.Nop())
	r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}})
	r.proc, r.ready, r.reported.progress = bootstrap.ProcRunning, true, []bootstrap.Progress{{Member: "m"}}
	_, ended := r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitStopped, Code: etcd.CodeStopped,
		LastWords: "the server stopped"}})
	f := r.Facts(now)
	if !ended || f.Proc != bootstrap.ProcStopped || f.Crashes != 1 || f.Fault != bootstrap.FaultRemoved ||
		!f.Ended.Equal(now) || f.Progress != nil || f.LastWords == "" {
		t.Errorf("%v, %+v; want stopped at once, no further crash, and what it was", ended, f)
	}
	if r.child != nil || r.ready {
		t.Errorf("child %v, ready %v", r.child, r.ready)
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
		r := New(nil, zerolog.Nop())
		fault := func() bootstrap.Fault { return r.Facts(now).Fault }
		r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal, LastWords: words}})
		if fault() != want {
			t.Errorf("%s: %v, want %v", words, fault(), want)
		}
		// An order that ends the next one early does not mend anything.
		r.proc, r.stopping = bootstrap.ProcStarting, true
		r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitOrdered}})
		r.proc = bootstrap.ProcStarting
		r.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventStarted}})
		if fault() != want || r.crashes != 1 {
			t.Errorf("%s: %v after an ordered end and another start, %d crashes", words, fault(), r.crashes)
		}
		r.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventReady}})
		if f := r.Facts(now); f.Fault != bootstrap.FaultNone || f.LastWords != "" {
			t.Errorf("%s: ready, and %+v", words, f)
		}
	}
	r := New(nil, zerolog.Nop())
	r.Handle(time.Now(), Report{Exit: &etcd.Exit{Kind: etcd.ExitDiverged}})
	if got := r.Facts(time.Now()).Fault; got != bootstrap.FaultDiverged {
		t.Errorf("%v, want diverged", got)
	}
}

// TestLastingFaultsAreSeldomRetried: they do not pass by themselves.
func TestLastingFaultsAreSeldomRetried(t *testing.T) {
	for words, lasting := range map[string]bool{"entry 17 conflict with committed entry [committed(20)]": true,
		"something else": false} {
		now := time.Now()
		r := New(nil, zerolog.Nop())
		r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitPanic, LastWords: words}})
		if got := r.retryAt.Sub(now) >= time.Minute; got != lasting {
			t.Errorf("%s: again after %v", words, r.retryAt.Sub(now))
		}
	}
}

// TestMarkComesFromThePresentChild: how far a log was that may since be shorter is told to
// nobody.
func TestMarkComesFromThePresentChild(t *testing.T) {
	now, mark := time.Now(), bootstrap.Mark{Term: 3, Index: 70}
	tell := Report{Event: etcd.Event{Kind: etcd.EventMark, Mark: mark}}
	for name, end := range map[string]func(*Etcd){
		"it crashed": func(r *Etcd) { r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}}) },
		"it was ended": func(r *Etcd) {
			r.stopping = true
			r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitOrdered}})
		},
		"it was removed":   func(r *Etcd) { r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitStopped}}) },
		"it never started": func(r *Etcd) { r.Handle(now, Report{err: net.ErrClosed}) },
		"the next starts": func(r *Etcd) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			r.Start(ctx, etcd.Config{}, nil)
			r.workers.Wait()
		},
	} {
		r := New(nil, zerolog.Nop())
		r.Handle(now, tell)
		if r.reported.mark != mark {
			t.Errorf("%s: told %v, and it knows %v", name, mark, r.reported.mark)
		}
		if end(r); r.reported.mark != (bootstrap.Mark{}) {
			t.Errorf("%s: still %v", name, r.reported.mark)
		}
	}
}

func TestForgottenChild(t *testing.T) {
	now := time.Now()
	r := New(nil, zerolog.Nop())
	for range 3 {
		r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal, LastWords: "walpb: crc mismatch"}})
	}
	r.Reset()
	if f := r.Facts(now); f.Proc != bootstrap.ProcStopped || f.Crashes != 0 || f.Fault != bootstrap.FaultNone ||
		f.LastWords != "" || !f.Ended.IsZero() || f.Progress != nil {
		t.Errorf("it remembers %+v", f)
	}
	if r.Handle(now, Report{Exit: &etcd.Exit{Kind: etcd.ExitFatal}}); r.retryAt.Sub(now) > 2*time.Second {
		t.Errorf("the first crash on other data waits %v", r.retryAt.Sub(now))
	}
}

func TestProgressOnlyWhileLeading(t *testing.T) {
	now := time.Now()
	r := New(nil, zerolog.Nop())
	tell := func(p []bootstrap.Progress) []bootstrap.Progress {
		r.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventProgress, Progress: p}})
		return r.Facts(now).Progress
	}
	got := tell([]bootstrap.Progress{{Member: "m1", Active: true, InSync: true, Match: 9},
		{Member: "m2", Snapshot: true}})
	want := []bootstrap.Progress{{Member: "m1", Active: true, InSync: true, Match: 9}, {Member: "m2", Snapshot: true}}
	if !slices.Equal(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
	if got := tell(nil); got != nil {
		t.Errorf("it leads no more, and knows %+v", got)
	}
	tell([]bootstrap.Progress{{Member: "m1"}})
	r.Handle(now, Report{err: net.ErrClosed})
	if got := r.Facts(now).Progress; got != nil {
		t.Errorf("it ended, and knows %+v", got)
	}
}

func TestEveryOrderedEndMovesClientsWhileEtcdStillAnswers(t *testing.T) {
	for name, end := range map[string]func(*Etcd){
		"etcd alone ends": func(r *Etcd) {
			r.Stop(false)
			r.until(t, "ended", r.isIn(bootstrap.ProcStopped))
		},
		"the agent ends": func(r *Etcd) { _ = r.Shutdown() },
	} {
		r, c := testSupervisor(t), alone(t)
		asked := errors.New("the clients were not moved")
		r.Drain = func() { _, asked = etcd.Probe(context.Background(), c.PeerURL, etcd.TLSFiles{}) }
		r.Start(t.Context(), c, nil)
		r.until(t, "ready", func() bool { return r.ready })
		if end(r); asked != nil {
			t.Errorf("%s: %v", name, asked)
		}
	}
}

func TestCrashCountEndsAfterALongRun(t *testing.T) {
	now := time.Now()
	r := New(nil, zerolog.Nop())
	die := func(kind etcd.ExitKind) time.Duration {
		r.Handle(now, Report{Exit: &etcd.Exit{Kind: kind}})
		return r.retryAt.Sub(now)
	}
	ready := func() { r.Handle(now, Report{Event: etcd.Event{Kind: etcd.EventReady}}) }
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
	if wait := die(etcd.ExitKilled); r.crashes != 1 || wait > 2*time.Second {
		t.Errorf("after it served for long: %d crashes, %v", r.crashes, wait)
	}
	if wait := die(etcd.ExitDiverged); wait < time.Minute {
		t.Errorf("data that differs is served again after %v", wait)
	}
	if die(etcd.ExitOrdered); r.lastExit.LastWords == "" || r.Facts(now).Proc != bootstrap.ProcBackoff {
		t.Errorf("a stop that nobody here ordered is not told: %+v", r.lastExit)
	}
}

// alone is a cluster of one without TLS, at a loopback address that no other test process uses.
func alone(t *testing.T) etcd.Config {
	host := fmt.Sprintf("http://127.9.%d.%d", os.Getpid()/250%250, 1+os.Getpid()%250)
	return etcd.Config{Name: "one", Dir: filepath.Join(t.TempDir(), "etcd"), PeerURL: host + ":2380",
		ClientURL: host + ":2379", InitialCluster: "one=" + host + ":2380", Token: "t", State: "new",
		Heartbeat: 50 * time.Millisecond, Election: 500 * time.Millisecond}
}
