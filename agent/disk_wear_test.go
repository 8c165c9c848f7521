package agent

import (
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/internal/rollouts"
	"muster/agent/internal/supervisor"
	"muster/bootstrap/etcd"
)

func TestWearIsTheMeanOfAllHours(t *testing.T) {
	start := time.Unix(0, 0)
	w := wear{since: start, before: 5000}.count(start.Add(time.Minute), 5060)
	if got := w.shown(); got != nil {
		t.Errorf("in the first hour: %d", *got)
	}
	w = w.count(start.Add(time.Hour), 6100)
	if got := *w.shown(); got != 24*1100 {
		t.Errorf("after an hour: %d, want %d", got, 24*1100)
	}
	w = w.count(start.Add(2*time.Hour), 6100)
	if got, _ := w.perDay(); got != 12*1100 {
		t.Errorf("after an hour without writes: %d, want %d", got, 12*1100)
	}
}

func TestNothingWrittenIsKnown(t *testing.T) {
	start := time.Unix(0, 0)
	if got := (wear{since: start}).count(start.Add(time.Hour), 0).shown(); got == nil || *got != 0 {
		t.Errorf("after an hour without writes: %v, want a known 0", got)
	}
}

// TestWearOfAStandby: a standby gets no hourly reports from etcd, so the agent counts its own writes.
func TestWearOfAStandby(t *testing.T) {
	w := wear{since: time.Unix(0, 0)}
	for _, second := range []int64{0, 3599} {
		if w = w.countHourly(time.Unix(second, 0), second/36); w.over != 0 {
			t.Errorf("after %d s: %+v", second, w)
		}
	}
	w = w.countHourly(time.Unix(3600, 0), 200)
	if got, known := w.perDay(); !known || got != 24*200 {
		t.Errorf("after an hour: %d, %v", got, known)
	}
	if again := w.countHourly(time.Unix(3700, 0), 300); again != w {
		t.Errorf("soon after it: %+v", again)
	}
}

// TestWearCountsEveryProcessOnce: a running etcd reports its own writes, and the kernel counts those of exited
// children.
func TestWearCountsEveryProcessOnce(t *testing.T) {
	const told, byAnEnded = 300e6, 1200e6
	a := &Agent{board: board{dir: newDir(t)}, etcd: supervisor.New(nil, zerolog.Nop()), maintenance: newMaintenance(),
		rollouts: new(rollouts.Service)}
	a.board.wear = wear{since: time.Now().Add(-2 * time.Hour), before: etcd.Written()}
	a.handleEtcdReport(supervisor.Report{Event: etcd.Event{Kind: etcd.EventDisk, Written: told}})
	if got, known := a.board.wear.perDay(); !known || got < 12*told*0.99 || got > 12*told*1.01 {
		t.Errorf("while etcd runs: %d bytes a day, %v; want 12 times those of two hours", got, known)
	}
	a.board.wear.before -= byAnEnded // as if the kernel's count had grown
	a.handleEtcdReport(supervisor.Report{Exit: &etcd.Exit{Kind: etcd.ExitKilled}})
	if got, known := a.board.wear.perDay(); !known || got < 12*byAnEnded*0.99 || got > 12*byAnEnded*1.01 {
		t.Errorf("after its end: %d bytes a day, %v; want 12 times those of two hours", got, known)
	}
}
