package systemd

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func TestBeginHoldsBackWhoCrashes(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, runningFile)
	now := time.Now()
	if got := crashWait(path, now); got != 0 {
		t.Errorf("the first process waits %v", got)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel() // nobody waits in here
	ended, err := Begin(over, dir)
	if err != nil {
		t.Fatal(err)
	}
	for life, want := range map[time.Duration]time.Duration{0: crashPause, minUptime / 2: crashPause, 2 * minUptime: 0,
		-2 * minUptime: 0} {
		if got := crashWait(path, now.Add(life)); got != want {
			t.Errorf("after a crash %v after the start: %v, want %v", life, got, want)
		}
	}
	// Each start counts, also one that finds the file of the last one.
	if err := os.Chtimes(path, time.Time{}, now.Add(-time.Hour)); err != nil {
		t.Fatal(err)
	}
	if _, err := Begin(over, dir); err != nil {
		t.Fatal(err)
	}
	if got := crashWait(path, now); got != crashPause {
		t.Errorf("after the second crash: %v, want %v", got, crashPause)
	}
	if err := ended(); err != nil {
		t.Fatal(err)
	}
	if got := crashWait(path, now); got != 0 {
		t.Errorf("after a clean exit: %v", got)
	}
}
