package containers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// writerTerms are those of a client that tries again what failed: for a second at most, with one attempt shorter than
// that, so that there is a second one.
var writerTerms = workload.Terms{Workers: 1, Pause: 10 * time.Millisecond, Limit: time.Second / 2, Cure: time.Second}

// localTerms are those of a client that has one endpoint, and waits while its board's agent restarts. How long is
// printed: it depends on how busy this machine is.
var localTerms = workload.Terms{Workers: 1, Pause: writerTerms.Pause, Limit: writerTerms.Limit, Cure: 15 * time.Second}

// writer is a client that writes all the time, and what these tests want of it.
type writer struct {
	*workload.Writer
	t    testing.TB
	cure time.Duration
	// through are the boards that it asks, and leader is the name of the board that led when it began.
	through []*Board
	leader  string
	began   time.Time
}

// local is a client on a board that knows nothing but the board's local endpoint.
type local struct {
	*writer
	board   *Board
	refused atomic.Int64 // connections
}

// writeOn starts a writer on a board.
func (f *Fleet) writeOn(b *Board) *local {
	f.t.Helper()
	l := &local{board: b}
	l.writer = f.writeBy(func(d net.Dialer, network, address string) (net.Conn, error) {
		c, err := b.wired.Dial(d, network, address)
		if errors.Is(err, syscall.ECONNREFUSED) {
			l.refused.Add(1)
		}
		return c, err
	}, localTerms, b, "https://127.0.0.1:2379")
	return l
}

// stop ends the writer as that of any client, and wants none of its connections to have been refused.
func (l *local) stop() {
	l.t.Helper()
	l.writer.stop()
	l.mustNotBeRefused()
}

func (l *local) mustNotBeRefused() {
	l.t.Helper()
	l.Halt()
	if n := l.refused.Load(); n > 0 {
		l.t.Errorf("board %d: its local endpoint refused %d connections", l.board.Index, n)
	}
}

// write starts a writer with the certificates of the first of the boards, through all of them.
func (f *Fleet) write(through ...*Board) *writer {
	f.t.Helper()
	var urls []string
	for _, b := range through {
		urls = append(urls, "https://"+net.JoinHostPort(b.Address(), "2379"))
	}
	w := f.writeBy(f.lab.Dial, writerTerms, through[0], urls...)
	w.through, w.leader = through, await(f.t, "who leads", through[:1])[0].Leader()
	return w
}

// writeBy starts a writer with the certificates of a board.
func (f *Fleet) writeBy(dial workload.Dial, terms workload.Terms, b *Board, urls ...string) *writer {
	f.t.Helper()
	identity, err := workload.Identity(must(f.t, b, "agent", "env"), func(file string) ([]byte, error) {
		pem, err := try(f.t.Context(), b, "cat", file)
		return []byte(pem), err
	})
	if err != nil {
		f.t.Fatalf("certificates of board %d: %v", b.Index, err)
	}
	client, err := workload.Client(f.t.Context(), dial, identity, terms.Limit, urls)
	if err != nil {
		f.t.Fatal(err)
	}
	if !testtier.Measuring() {
		terms.Throttle = new(workload.Throttle)
	}
	return &writer{Writer: workload.Start(f.t, client, terms), t: f.t, cure: terms.Cure, began: time.Now()}
}

// check ends the writer, and wants every acknowledged write to be there.
func (w *writer) check() workload.Result {
	w.t.Helper()
	w.Halt()
	ctx, cancel := context.WithTimeout(w.t.Context(), limit)
	defer cancel()
	r, err := w.Check(ctx)
	w.t.Logf("%v; %q", r, r.Errors)
	if err != nil || r.Acked == 0 {
		w.t.Errorf("want acknowledged writes, and none of them lost: %v", err)
	}
	return r
}

var upgradeGate = regexp.MustCompile(`version \S+: running the health check on this board`)

// mustHaveRestartedOneByOne wants the voters to have restarted one at a time while the writer ran, and the leader to have
// handed over first.
func (w *writer) mustHaveRestartedOneByOne() {
	w.t.Helper()
	logs, leader := map[string][]outside.LogLine{}, w.leader
	for _, b := range w.through {
		for line := range strings.Lines(must(w.t, b, "journalctl", "--no-pager", "--output=short-unix", "--unit=muster")) {
			if upgradeGate.MatchString(line) {
				leader = "" // an upgraded voter asks for the leadership to prove itself, so the former leader has none to give
			}
			var seconds, micros int64
			if _, err := fmt.Sscanf(line, "%d.%d", &seconds, &micros); err == nil {
				logs[b.Hostname()] = append(logs[b.Hostname()], outside.LogLine{At: time.Unix(seconds, micros*1000), Text: line})
			}
		}
	}
	restarts, err := outside.RestartedOneByOne(logs, w.began, leader)
	if w.t.Logf("voters restarted %d times", restarts); err != nil {
		w.t.Error(err)
	}
}

// stop is check for orderly restarts. In `make speed` it also wants every write that failed to have been cured
// in time.
func (w *writer) stop() {
	w.t.Helper()
	w.mustHaveRestartedOneByOne()
	if r := w.check(); r.Uncured > 0 && testtier.Measuring() {
		w.t.Errorf("%d writes were not cured by trying again for %v", r.Uncured, w.cure)
	}
}

// stopWithin is check with a limit on the longest gap. Outside `make speed` that limit only tells elections from a lost
// quorum, and lies far above what a busy machine adds.
func (w *writer) stopWithin(gap time.Duration) {
	w.t.Helper()
	if r := w.check(); r.Gap > gap {
		w.t.Errorf("writes stopped for %v, want at most %v", r.Gap, gap)
	}
}

// stopWithoutGap is stop for a rollout, during which the quorum must hold. In the scenarios of `make speed` no write may
// have waited for more than a second.
func (w *writer) stopWithoutGap() {
	w.t.Helper()
	w.mustHaveRestartedOneByOne()
	if testtier.Measuring() {
		w.stopWithin(time.Second)
	} else {
		w.stopWithin(electionsOnly)
	}
}
