package systemd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

const (
	// minUptime is how long a process must have run for its crash to count as the first one.
	minUptime  = time.Minute
	crashPause = 2 * time.Second
	// runningFile is in the run directory while a process of the service runs, and after one that crashed.
	runningFile = "running"
)

// Begin notes that this process runs, and ended that it has ended in order. If the process of this service before
// crashed or failed within a minute of its start, Begin waits for 2 s, or until ctx ends. The unit has systemd start
// the next process at once, because clients wait for it after an upgrade; one that dies each time would keep the
// processor busy and fill the journal. runDir is the service's run directory, which lasts while the service is
// restarted.
func Begin(ctx context.Context, runDir string) (ended func() error, err error) {
	path := filepath.Join(runDir, runningFile)
	select {
	case <-ctx.Done():
	case <-time.After(crashWait(path, time.Now())):
	}
	return func() error { return os.Remove(path) }, errors.Join(os.WriteFile(path, nil, 0o600),
		os.Chtimes(path, time.Time{}, time.Now()))
}

// crashWait is how long the next process is held back. The file's time is when the one before was started.
func crashWait(path string, now time.Time) time.Duration {
	// A clock that was set meanwhile makes the time look long, and a crash like the first one.
	if last, err := os.Stat(path); err == nil && now.Sub(last.ModTime()).Abs() < minUptime {
		return crashPause
	}
	return 0
}
