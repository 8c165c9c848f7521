package main

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"muster/internal/testbuild"
)

func TestQueueGrowsOnlyWithSpareTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started, ended, blocked atomic.Int64
		var spare atomic.Bool
		finish := make(chan struct{})
		q := queue{least: 2, most: 4, spare: spare.Load, start: func(scenario) outcome {
			started.Add(1)
			<-finish
			return outcome{}
		}}
		q.blocked = func() int { return int(blocked.Load()) }
		ctx, interrupt := context.WithCancel(t.Context())
		go q.run(ctx, make([]scenario, 9), func(outcome) { ended.Add(1) })
		pass := func(seconds time.Duration, idle bool) func() {
			return func() { spare.Store(idle); time.Sleep(seconds * time.Second) }
		}
		end := func(scenarios int) func() {
			return func() {
				for range scenarios {
					finish <- struct{}{}
				}
			}
		}
		for _, step := range []struct {
			name           string
			do             func()
			started, ended int64
		}{
			{"a busy machine", pass(5, false), 2, 0},
			{"idle, because all wait for a download", func() { blocked.Store(2); pass(5, true)() }, 2, 0},
			{"spare time", func() { blocked.Store(1); pass(1, true)() }, 3, 0},
			{"more spare time than the most needs", pass(5, true), 4, 0},
			{"two end on a busy machine", end(2), 4, 2},
			{"a third ends", end(1), 5, 3},
			{"an interruption", func() { interrupt(); pass(1, true)(); end(2)() }, 5, 5},
		} {
			step.do()
			synctest.Wait()
			if started.Load() != step.started || ended.Load() != step.ended {
				t.Errorf("%s: %d started and %d ended, want %d and %d", step.name, started.Load(), ended.Load(),
					step.started, step.ended)
			}
		}
	})
}

func TestWaitingForABuildIsNoticed(t *testing.T) {
	const callers = 4
	path := filepath.Join(t.TempDir(), "built")
	release := make(chan struct{})
	var all sync.WaitGroup
	defer all.Wait()
	defer close(release)
	for range callers {
		all.Go(func() {
			if err := testbuild.Once(path, func(to string) error { <-release; return os.Mkdir(to, 0o755) }); err != nil {
				t.Error(err)
			}
		})
	}
	for deadline := time.Now().Add(time.Minute); lockWaiters() < callers-1; time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d callers are seen to wait, want %d", lockWaiters(), callers-1)
		}
	}
}

func TestQueueStartsFewerContainers(t *testing.T) {
	for each, want := range map[scenario]int64{
		{dir: "integration/scenarios/seats", extended: true}: 16,
		{dir: "integration/containers"}:                      6,
		{dir: "integration/containers", extended: true}:      3,
	} {
		synctest.Test(t, func(t *testing.T) {
			var started atomic.Int64
			finish := make(chan struct{})
			q := queue{least: 4, most: 16, spare: func() bool { return true }, start: func(s scenario) outcome {
				started.Add(1)
				<-finish
				return outcome{scenario: s}
			}}
			q.blocked = func() int { return 0 }
			go q.run(t.Context(), slices.Repeat([]scenario{each}, 20), func(outcome) {})
			time.Sleep(time.Minute)
			if got := started.Load(); got != want {
				t.Errorf("%#v: %d scenarios run on an idle machine, want %d", each, got, want)
			}
			close(finish)
			synctest.Wait()
			if got := started.Load(); got != 20 {
				t.Errorf("%#v: %d scenarios have run, want all 20", each, got)
			}
		})
	}
}
