package poll

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestEvery(t *testing.T) {
	for limit, want := range map[time.Duration][]time.Duration{0: {0}, 15: {0, 10}, 100: {0, 10, 20}} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), limit)
			defer cancel()
			var got []time.Duration
			start := time.Now()
			for range Every(ctx, 10) {
				if got = append(got, time.Since(start)); len(got) == 3 {
					break
				}
			}
			if !slices.Equal(got, want) {
				t.Errorf("within %v: passes at %v, want %v", limit, got, want)
			}
		})
	}
}
