package etcd

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// diskWaitEvery is how often the child looks for threads that wait for the disk.
const diskWaitEvery = 2 * time.Second

// watchDiskWaits reports whether a thread of this process has waited for the disk from one look to the next without
// waking once. Unlike a probe that writes, it costs the card nothing and also sees a read that hangs. It has a
// goroutine of its own, because whatever calls the server may wait behind such a thread.
func watchDiskWaits(ctx context.Context, r *reporter) {
	tick := time.NewTicker(diskWaitEvery)
	defer tick.Stop()
	var before map[string]string
	for told := false; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		now := waitingThreads("/proc/self/task")
		if waits := stillWaiting(before, now); waits != told {
			told = waits
			r.send(message{Event: EventDiskWait, Waits: waits})
		}
		before = now
	}
}

// waitingThreads maps each thread in uninterruptible sleep to the number of times it has gone to sleep
// (proc_pid_status(5)). Threads that cannot be read are left out.
func waitingThreads(tasks string) map[string]string {
	threads, _ := os.ReadDir(tasks)
	waiting := map[string]string{}
	for _, t := range threads {
		if !uninterruptible(filepath.Join(tasks, t.Name(), "stat")) {
			continue
		}
		status, _ := os.ReadFile(filepath.Join(tasks, t.Name(), "status"))
		_, sleeps, counted := bytes.Cut(status, []byte("\nvoluntary_ctxt_switches:"))
		if counted && bytes.Contains(status, []byte("\nState:\tD")) {
			sleeps, _, _ = bytes.Cut(sleeps, []byte("\n"))
			waiting[t.Name()] = string(sleeps)
		}
	}
	return waiting
}

// uninterruptible reads a thread's state from its stat file, with three system calls. os.ReadFile makes ten, and the
// status file is five times as long.
func uninterruptible(stat string) bool {
	fd, err := unix.Open(stat, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	var head [64]byte // "ID (name) state …"
	n, err := unix.Read(fd, head[:])
	return err == nil && bytes.Contains(head[:n], []byte(") D "))
}

func stillWaiting(before, now map[string]string) bool {
	for thread, sleeps := range now {
		if before[thread] == sleeps {
			return true
		}
	}
	return false
}
