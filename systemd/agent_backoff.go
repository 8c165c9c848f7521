package systemd

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"
)

const (
	// minUptime is how long a process must have run for its crash not to delay the next start.
	minUptime  = time.Minute
	crashPause = 2 * time.Second
	// runningFile exists in the run directory while the service's process runs, and remains after a crash or
	// an exit with an error. The agent's own record of crashes cannot replace it, because that leaves out such exits.
	runningFile = "running"
)

// Begin records that this process runs; call ended on a clean exit. If the previous process crashed or failed within a
// minute of its start, Begin first waits for 2 s or until ctx ends. runDir is the service's run directory, which
// survives restarts.
//
// The unit restarts the service at once, because clients wait for it after an upgrade, and RestartSec= cannot
// distinguish an upgrade from a crash. Without this back-off a crash loop would occupy the processor and fill the
// journal.
func Begin(ctx context.Context, runDir string) (ended func() error, err error) {
	path := filepath.Join(runDir, runningFile)
	select {
	case <-ctx.Done():
	case <-time.After(crashWait(path, time.Now())):
	}
	return func() error { return os.Remove(path) }, errors.Join(os.WriteFile(path, nil, 0o600),
		os.Chtimes(path, time.Time{}, time.Now()))
}

// crashWait returns how long to delay this start. The file's modification time is the start of the previous process.
func crashWait(path string, now time.Time) time.Duration {
	// If the clock was set in between, the uptime looks long, and one back-off is skipped.
	if last, err := os.Stat(path); err == nil && now.Sub(last.ModTime()).Abs() < minUptime {
		return crashPause
	}
	return 0
}
