package memlimit

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"muster/internal/linux"
)

// OOMMessage stand in for the last words of a child that the kernel's OOM killer ended.
const OOMMessage = "the kernel killed etcd because it ran out of memory"

// OOMWatch tells a kill for lack of memory from another SIGKILL. Without privileges the only evidence is a counter,
// which the kernel raises before it sends the signal (mm/oom_kill.c, __oom_kill_process).
type OOMWatch struct {
	counter string // the file with the line "oom_kill N"; "": there is none
	// before is a reading that is sure to precede a kill which is not known yet, and recent will replace it.
	before, recent uint64
	recentAt       time.Time
}

// WatchOOM starts to watch the counter of this process's cgroup, which its children share, and which includes kills
// for the whole board's lack of memory. Where the memory controller is off, it watches the board's counter. root is "/"
// outside of tests.
func WatchOOM(root string, now time.Time) *OOMWatch {
	var counters []string
	groups, _ := os.ReadFile(filepath.Join(root, "proc/self/cgroup"))
	for line := range strings.SplitSeq(string(groups), "\n") {
		if _, group, ok := strings.Cut(line, ":memory:"); ok {
			counters = append(counters, filepath.Join(root, "sys/fs/cgroup/memory", group, "memory.oom_control"))
		} else if group, ok := strings.CutPrefix(line, "0::"); ok {
			counters = append(counters, filepath.Join(root, "sys/fs/cgroup", group, "memory.events"))
		}
	}
	for _, counter := range append(counters, filepath.Join(root, "proc/vmstat")) {
		if kills, ok := linux.OOMKills(counter); ok {
			return &OOMWatch{counter: counter, before: kills, recent: kills, recentAt: now}
		}
	}
	return &OOMWatch{}
}

// Alive notes a sign of life from the child, so that older kills of other processes are forgotten. The sign may have
// waited in a pipe, so its reading counts only after the next one, a minute or more later.
func (w *OOMWatch) Alive(now time.Time) {
	if now.Sub(w.recentAt) < time.Minute {
		return
	}
	if kills, ok := linux.OOMKills(w.counter); ok {
		w.before, w.recent, w.recentAt = w.recent, kills, now
	}
}

// Killed reports whether the OOM killer has ended a process lately.
func (w *OOMWatch) Killed() bool {
	kills, ok := linux.OOMKills(w.counter)
	return ok && kills > w.before
}
