package main

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestQueueGrowsOnlyWithSpareTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started, ended atomic.Int64
		spare, finish := make(chan struct{}), make(chan struct{})
		q := queue{least: 2, most: 4, spare: spare, start: func(scenario) outcome {
			started.Add(1)
			<-finish
			return outcome{}
		}}
		ctx, interrupt := context.WithCancel(t.Context())
		go q.run(ctx, make([]scenario, 9), func(*outcome) { ended.Add(1) })
		signal := func(c chan struct{}, times int) func() {
			return func() {
				for range times {
					c <- struct{}{}
				}
			}
		}
		for _, step := range []struct {
			name           string
			do             func()
			started, ended int64
		}{
			{"a busy machine", func() {}, 2, 0},
			{"spare time", signal(spare, 1), 3, 0},
			{"more spare time than the most needs", signal(spare, 5), 4, 0},
			{"two end on a busy machine", signal(finish, 2), 4, 2},
			{"a third ends", signal(finish, 1), 5, 3},
			{"an interruption", func() { interrupt(); signal(spare, 1)(); signal(finish, 2)() }, 5, 5},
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
