package workload

import (
	"context"
	"errors"
	"maps"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// verdict is a test whose failure is only noted.
type verdict struct {
	testing.TB
	failed bool
}

func (v *verdict) Errorf(string, ...any) { v.failed = true }

// faultyFeed is a feed in memory, whose tenth write meets a fault.
func faultyFeed(fault string) Feed {
	var revision atomic.Int64
	events := make(chan int64, 10_000)
	return Feed{Name: "feed", Store: "memory",
		Write: func(context.Context) (int64, error) {
			n := revision.Add(1)
			switch {
			case n == 10 && fault == "refused":
				return 0, rpctypes.ErrInvalidAuthToken
			case n == 10 && fault == "slow":
				time.Sleep(2 * time.Second)
			case n == 10 && fault == "dropped", n >= 10 && fault == "deaf":
				return n, nil
			}
			events <- n
			return n, nil
		},
		Watch: func(ctx context.Context, _ int64, seen func(int64)) error {
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case n := <-events:
					if seen(n); n == 10 && fault == "ended" {
						return errors.New("compacted")
					}
				}
			}
		}}
}

func TestLedger(t *testing.T) {
	for _, c := range []struct {
		fault string
		harms map[Harm]int
		gap   time.Duration
		fails bool
	}{
		{"none", nil, WritePause, false},
		{"slow", nil, 2*time.Second + WritePause, false},
		{"refused", map[Harm]int{LoginRefused: 1}, 2 * WritePause, true},
		{"dropped", map[Harm]int{EventMissed: 1}, WritePause, true},
		{"ended", map[Harm]int{WatchEnded: 1}, WritePause, true},
		{"deaf", nil, WritePause, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			v := &verdict{TB: t}
			l := NewLedger(v)
			stop := l.Follow(faultyFeed(c.fault))
			l.Step(c.fault, func() { time.Sleep(5 * time.Second) })
			stop()
			if got := l.steps[0]; !maps.Equal(got.harms, c.harms) || got.gaps["memory"] != c.gap || v.failed != c.fails {
				t.Errorf("got %v, %v, failed: %v; want %+v", got.harms, got.gaps, v.failed, c)
			}
		})
	}
}
