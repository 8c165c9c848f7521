package fleet

import (
	"context"
	"fmt"
	"strings"
	"time"

	"muster/integration/atonce"
	"muster/integration/boards"
	"muster/integration/outside"
)

// View asks one board for its status, as `agent status -o json` does. That command itself costs a tenth of a second
// each time, of which a few dozen per second would be all that the boards' machine has: see Printed.
func View(ctx context.Context, b *boards.Board) (outside.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	socket, err := b.HostPath("/run/muster/agent.sock")
	if err != nil {
		return outside.Status{}, err
	}
	s, err := outside.Ask(ctx, socket)
	if err != nil {
		return s, fmt.Errorf("status of board %d: %w", b.Index, err)
	}
	return s, nil
}

// Views asks several boards at once. The order is that of on.
func Views(ctx context.Context, on []*boards.Board) ([]outside.Status, error) {
	return atonce.Ask(on, func(b *boards.Board) (outside.Status, error) { return View(ctx, b) })
}

// AtTheirAddresses wants every board to say the address that it has.
func AtTheirAddresses(on []*boards.Board) outside.Condition {
	return func(views []outside.Status) error {
		for i, s := range views {
			if got := s.Address(); got != on[i].Address() {
				return fmt.Errorf("%s says that it is at %q, it is at %s", s.Board.Name, got, on[i].Address())
			}
		}
		return nil
	}
}

// Printed is View by the command line.
func Printed(ctx context.Context, b *boards.Board) (outside.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, CallLimit)
	defer cancel()
	stdout, stderr, code := b.Run(ctx, "status", "-o", "json")
	if code != 0 {
		return outside.Status{}, fmt.Errorf("status of board %d: exit %d: %s", b.Index, code, strings.TrimSpace(stderr))
	}
	return parsed(b, stdout)
}

func parsed(b *boards.Board, text string) (outside.Status, error) {
	s, err := outside.Parse(text)
	if err != nil {
		return s, fmt.Errorf("board %d: %w", b.Index, err)
	}
	return s, nil
}

// Await waits until the boards meet all conditions, prints how long that took and returns what they said.
func (f *Fleet) Await(what string, on []*boards.Board, want ...outside.Condition) []outside.Status {
	f.T.Helper()
	ask := func(ctx context.Context) ([]outside.Status, error) { return Views(ctx, on) }
	f.throttle.Hurry()
	defer f.throttle.Hurry()
	return outside.Await(f.T, what, f.limit, ask, want...)
}

// Eventually waits until probe returns nil and prints how long that took.
func (f *Fleet) Eventually(what string, probe func(context.Context) error) {
	f.T.Helper()
	f.throttle.Hurry()
	defer f.throttle.Hurry()
	outside.Eventually(f.T, what, f.limit, probe)
}

// Throughout polls the boards for the time given and fails the test at the first answer, or lack of one, that does
// not meet the conditions.
func (f *Fleet) Throughout(what string, span time.Duration, on []*boards.Board, want ...outside.Condition) {
	f.T.Helper()
	f.watch(span, func() {
		seen, err := Views(f.T.Context(), on)
		if err == nil {
			err = outside.All(want...)(seen)
		}
		if err != nil {
			f.T.Fatalf("%s: %v", what, err)
		}
	})
	f.T.Logf("%s: so for %v", what, span)
}

// watch calls look again and again for the time given, and once more at its end.
func (f *Fleet) watch(span time.Duration, look func()) {
	f.throttle.Hurry()
	defer f.throttle.Hurry()
	for begin := time.Now(); time.Since(begin) < span; {
		look()
		waited := time.Since(begin)
		time.Sleep(min(outside.Pause(waited), span-waited))
	}
	look()
}

// Poll looks every so often until it is so.
func (f *Fleet) Poll(every time.Duration, so func() bool) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), f.limit)
	defer cancel()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for !so() {
		select {
		case <-ctx.Done():
			f.T.Fatalf("not seen within %v", f.limit)
		case <-tick.C:
		}
	}
}

// Show prints what the owner would read on the boards at this moment, on those that have power.
func (f *Fleet) Show(moment string, on ...*boards.Board) {
	f.T.Helper()
	for _, b := range on {
		if !b.IsOn() {
			continue
		}
		ctx, cancel := context.WithTimeout(f.T.Context(), CallLimit)
		stdout, stderr, code := b.Run(ctx, "status")
		cancel()
		f.T.Logf("%s, `agent status` on %s says (exit %d):\n%s%s", moment, b.Hostname, code, stdout, stderr)
	}
}
