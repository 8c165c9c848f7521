package fleet

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/workload"
	"muster/internal/testtier"
)

const (
	// PutLimit bounds one put: etcd itself holds one without a leader for 7 s.
	PutLimit = time.Second
	// Flow is how many acknowledgements show that a writer has found all members that it asks in turn.
	Flow = 20
	// calmFor is how long writes must have flowed again before an event counts as over, with no gap of calmGap.
	calmFor = time.Second
	calmGap = 500 * time.Millisecond
)

// WriterTerms are those of a client that tries nothing again: every failure counts.
var WriterTerms = workload.Terms{Workers: 2, Pause: 60 * time.Millisecond, Limit: PutLimit}

// Writer is a client on the switch that writes all the time, and what these tests want of it.
type Writer struct {
	*workload.Writer
	T        testing.TB
	throttle *workload.Throttle
}

// Write starts a writer through the client ports of these boards, at their present addresses. Some need not be
// members. It returns when writes flow: a fault that came earlier would find a client without connections. It is
// ended, and its writes are checked, by Stop.
func (f *Fleet) Write(through ...*boards.Board) *Writer {
	f.T.Helper()
	w := f.WriteTo(through[0], ClientURLs(through))
	f.Eventually("writes flow", w.Reaches(Flow))
	return w
}

// WriteTo starts a writer to client URLs, with the certificates of one board, and waits for nothing.
func (f *Fleet) WriteTo(identity *boards.Board, urls []string) *Writer {
	f.T.Helper()
	client, err := workload.Client(f.T.Context(), f.Dial, f.TLSOf(identity), PutLimit, urls)
	if err != nil {
		f.T.Fatal(err)
	}
	terms := WriterTerms
	if _, benchmark := f.T.(*testing.B); !benchmark && !testtier.Measuring() {
		terms.Throttle = f.throttle
	}
	return &Writer{Writer: workload.Start(f.T, client, terms), T: f.T, throttle: terms.Throttle}
}

// Reaches is a probe that wants so many puts to have been acknowledged since the writer began.
func (w *Writer) Reaches(n int) func(context.Context) error {
	return func(context.Context) error {
		w.throttle.Hurry()
		if got := w.Acknowledged(); got < n {
			return fmt.Errorf("%d puts acknowledged, want %d", got, n)
		}
		return nil
	}
}

// Follow changes where the writer writes, from its next put on: to where these boards are now.
func (w *Writer) Follow(on ...*boards.Board) { w.Through(ClientURLs(on)...) }

// MustNeverSucceed wants no put to be acknowledged while do runs, because nobody has a quorum then.
func (w *Writer) MustNeverSucceed(do func()) {
	w.T.Helper()
	before := w.Acknowledged()
	defer func() { // also if do ends the test
		if more := w.Acknowledged() - before; more > 0 {
			w.T.Errorf("%d puts were acknowledged without a quorum", more)
		}
	}()
	do()
}

// Stop ends the writer, reads back what was acknowledged, and fails the test for every write that is not there. The
// cluster must have a quorum by then.
func (w *Writer) Stop() workload.Result {
	w.T.Helper()
	w.Halt()
	result, err := w.Verify()
	if err != nil {
		w.T.Errorf("after %v: %v", result, err)
	} else {
		w.T.Logf("%v", result)
	}
	if result.Acked == 0 {
		w.T.Error("the writer never succeeded, so it shows nothing")
	}
	return result
}

// Verify reads back what was acknowledged. The error names what is lost.
func (w *Writer) Verify() (workload.Result, error) {
	ctx, cancel := context.WithTimeout(w.T.Context(), Patience)
	defer cancel()
	return w.Check(ctx)
}

// StopWithoutFailures is Stop for a change that no client may notice. A put may time out unless the limits apply.
func (w *Writer) StopWithoutFailures(limits testtier.Limits) {
	w.T.Helper()
	if result := w.Stop(); result.Rejected > 0 || result.Failed() > 0 && limits.Apply() {
		w.T.Errorf("%v; want none to fail: %s", result, strings.Join(result.Errors, "; "))
	}
}

// UntilSteady waits until writes have flowed for calmFor after the time given.
func (w *Writer) UntilSteady(ctx context.Context, after time.Time) error {
	tick := time.NewTicker(calmGap / 50)
	defer tick.Stop()
	for {
		w.throttle.Hurry()
		now := time.Now()
		if now.Sub(after) >= calmFor && w.GapBetween(now.Add(-calmFor), now) < calmGap {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("writes do not flow: gap of %v: %w", w.GapBetween(now.Add(-calmFor), now), ctx.Err())
		case <-tick.C:
		}
	}
}
