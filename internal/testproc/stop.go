// Package testproc stops processes for tests. SIGSTOP takes effect only when the kernel next schedules each thread, so
// on a busy machine a process can still answer a request after kill(2) has returned.
package testproc

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const stopLimit = time.Minute

// Stop sends SIGSTOP to a process, and waits until all its threads have stopped. It fails if there is no such process.
func Stop(pid int) error {
	limit := time.After(stopLimit)
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for {
		// The signal is repeated, because an nsenter that has just been continued also continues its child.
		if err := syscall.Kill(pid, syscall.SIGSTOP); err != nil {
			return fmt.Errorf("stop process %d: %w", pid, err)
		}
		if Stopped(pid) {
			return nil
		}
		select {
		case <-limit:
			return fmt.Errorf("process %d has not stopped within %v: its threads are in the states %v", pid, stopLimit,
				ThreadStates(pid))
		case <-tick.C:
		}
	}
}

// Stopped reports whether no thread of a process can run. That includes a process that has exited.
func Stopped(pid int) bool {
	return !slices.ContainsFunc(ThreadStates(pid), func(state string) bool { return state != "T" && state != "Z" })
}

// ThreadStates returns the state of each thread of a process, as a letter of proc_pid_stat(5).
func ThreadStates(pid int) (states []string) {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid)) // only a malformed pattern fails
	for _, file := range files {
		stat, err := os.ReadFile(file)
		if err != nil {
			continue // the thread has exited
		}
		// The state follows the program's name, which may itself contain parentheses.
		if fields := strings.Fields(string(stat[strings.LastIndex(string(stat), ")")+1:])); len(fields) > 0 {
			states = append(states, fields[0])
		}
	}
	return states
}
