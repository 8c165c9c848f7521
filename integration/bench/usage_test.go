package bench

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"muster/integration/boards"
	"muster/integration/fleet"
)

// usage is what processes have used since they started.
type usage struct {
	processes string // who they are
	lines     int    // of all logs
	written   int64  // bytes that went to a disk
	cpu       time.Duration
	agent     time.Duration // the agents' part of it
	kept      int64         // bytes that the agents wrote
}

// usageNow adds up what runs on these boards.
func usageNow(f *fleet.Fleet, on []*boards.Board) usage {
	f.T.Helper()
	var u usage
	for _, b := range on {
		u.lines += strings.Count(b.Log(), "\n")
		pids := b.Processes()
		if len(pids) == 0 {
			f.T.Fatalf("nothing runs on board %d", b.Index)
		}
		for pid, command := range pids {
			written, cpu, err := usageOf(pid)
			if err != nil {
				f.T.Fatal(err)
			}
			u.written, u.cpu = u.written+written, u.cpu+cpu
			if strings.HasPrefix(command, "agent ") {
				u.agent += cpu
				u.kept += written
			}
		}
		u.processes += fmt.Sprint(pids)
	}
	return u
}

func (u usage) since(t testing.TB, before usage) usage {
	t.Helper()
	if u.processes != before.processes {
		t.Fatalf("not the same processes as before: %s became %s", before.processes, u.processes)
	}
	return usage{lines: u.lines - before.lines, written: u.written - before.written, cpu: u.cpu - before.cpu,
		agent: u.agent - before.agent, kept: u.kept - before.kept}
}

// usageOf reads what a process has written to disks, and its processor time.
func usageOf(pid int) (written int64, cpu time.Duration, err error) {
	written, err = fleet.WrittenBy(pid)
	// The clock that clock_getcpuclockid(3) returns counts nanoseconds; /proc rounds to 10 ms.
	var used unix.Timespec
	if err := errors.Join(err, unix.ClockGettime(int32(^pid<<3|2), &used)); err != nil {
		return 0, 0, fmt.Errorf("process %d: %w", pid, err)
	}
	return written, time.Duration(used.Nano()), nil
}
