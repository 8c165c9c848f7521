package admission

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestLargeWritesWaitAfterASlowOne(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		took, pause, wait time.Duration
		err               error
	}{
		"a fast write":            {took: 499 * ms},
		"a slow write":            {took: 1200 * ms, wait: 1200 * ms},
		"a very slow write":       {took: 6000 * ms, wait: 3000 * ms},
		"the client has paused":   {took: 1200 * ms, pause: 1000 * ms, wait: 200 * ms},
		"the pause is over":       {took: 1200 * ms, pause: 1300 * ms},
		"the leader did not stay": {took: 1200 * ms, err: errors.New("leader changed")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var p writeDelay
				if err := p.around(t.Context(), func() error { time.Sleep(c.took); return c.err }); !errors.Is(err, c.err) {
					t.Fatalf("the first write: %v, want %v", err, c.err)
				}
				time.Sleep(c.pause)
				began := time.Now()
				if err := p.around(t.Context(), func() error { return nil }); err != nil || time.Since(began) != c.wait {
					t.Errorf("the next write: %v after %v, want it stored after %v", err, time.Since(began), c.wait)
				}
			})
		})
	}
}

func TestDelayLeavesAWriteMostOfItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p writeDelay
		for n := range 2 {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // etcdctl's limit
			if err := p.around(ctx, func() error { time.Sleep(3 * time.Second); return ctx.Err() }); err != nil {
				t.Errorf("write %d: %v", n, err)
			}
			cancel()
		}
	})
}

func TestFasterWriteDoesNotShortenThePause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p writeDelay
		go p.around(t.Context(), func() error { time.Sleep(2 * time.Second); return nil })
		time.Sleep(1900 * time.Millisecond)
		if err := p.around(t.Context(), func() error { time.Sleep(600 * time.Millisecond); return nil }); err != nil {
			t.Fatal(err)
		}
		if left := p.left(t.Context()); left != 1500*time.Millisecond {
			t.Errorf("%v are left", left)
		}
	})
}

func TestWriteThatEndsInThePauseIsNotStored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p writeDelay
		if err := p.around(t.Context(), func() error { time.Sleep(longestPause); return nil }); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		time.AfterFunc(longestPause/2, cancel)
		stored := false
		if err := p.around(ctx, func() error { stored = true; return nil }); err == nil || stored {
			t.Errorf("%v; stored: %v", err, stored)
		}
	})
}
