package outside

import (
	"context"
	"testing"
	"time"
)

// Await asks again and again until what is answered meets all conditions, prints how long that took and returns
// the answers. It fails the test when limit is over.
func Await(t testing.TB, what string, limit time.Duration, ask func(context.Context) ([]Status, error),
	want ...Condition) []Status {
	t.Helper()
	var seen []Status
	Eventually(t, what, limit, func(ctx context.Context) (err error) {
		if seen, err = ask(ctx); err != nil {
			return err
		}
		return All(want...)(seen)
	})
	return seen
}

// Eventually waits until probe returns nil and prints how long that took. It fails the test when limit is over.
func Eventually(t testing.TB, what string, limit time.Duration, probe func(context.Context) error) {
	t.Helper()
	begin := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	var err error
	for {
		// The last error before the time is up tells more than that it is up.
		if latest := probe(ctx); latest == nil {
			t.Logf("%s: after %v", what, time.Since(begin).Round(10*time.Millisecond))
			return
		} else if ctx.Err() == nil || err == nil {
			err = latest
		}
		select {
		case <-ctx.Done():
			t.Fatalf("%s: not within %v: %v", what, limit, err)
		case <-time.After(Pause(time.Since(begin))):
		}
	}
}

// Pause is the time between two polls of a wait that has lasted so long. Most waits end within seconds. The others
// last for one of the product's timers, and frequent polls would only take the processor from other scenarios.
func Pause(waited time.Duration) time.Duration {
	return min(max(waited/10, 200*time.Millisecond), 2*time.Second)
}
