package fleet

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/internal/testproc"
)

// Etcds are the process numbers of the etcd children on a board, as the host counts.
func Etcds(b *boards.Board) []int {
	var pids []int
	for pid, line := range b.Processes() {
		if strings.HasSuffix(line, " etcd") {
			pids = append(pids, pid)
		}
	}
	return pids
}

// EtcdsSeen is what was seen of the etcd children of one board over a time.
type EtcdsSeen struct {
	Looks int // how often somebody looked
	Most  int // of them at once
	PIDs  map[int]bool
}

// WatchEtcds looks at a board's processes every so often until it is called off.
func WatchEtcds(b *boards.Board, every time.Duration) (callOff func() EtcdsSeen) {
	ctx, cancel := context.WithCancel(context.Background())
	seen, done := EtcdsSeen{PIDs: map[int]bool{}}, make(chan struct{})
	go func() {
		defer close(done)
		tick := time.NewTicker(every)
		defer tick.Stop()
		for {
			pids := Etcds(b)
			seen.Looks, seen.Most = seen.Looks+1, max(seen.Most, len(pids))
			for _, pid := range pids {
				seen.PIDs[pid] = true
			}
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
		}
	}()
	return func() EtcdsSeen {
		cancel()
		<-done
		return seen
	}
}

// StopProcess sends SIGSTOP to a process of a board, and waits until it has stopped.
func StopProcess(t testing.TB, pid int) {
	t.Helper()
	if err := testproc.Stop(pid); err != nil {
		t.Fatal(err)
	}
}

// Signal sends a signal to a process of a board. For SIGSTOP, use StopProcess.
func Signal(t testing.TB, pid int, s syscall.Signal) {
	t.Helper()
	if err := syscall.Kill(pid, s); err != nil {
		t.Fatal(fmt.Errorf("%v to process %d: %w", s, pid, err))
	}
}
