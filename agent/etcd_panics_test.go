package agent

import (
	"path/filepath"
	"testing"

	"muster/agent/events"
	"muster/bootstrap/etcd"
)

// TestRecordPanic: each stack is stored once, however often etcd and its agent start again.
func TestRecordPanic(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events.jsonl")
	for run, c := range []struct {
		stack string
		want  int
	}{{"put kv.go:7", 1}, {"put kv.go:7", 1}, {"get kv.go:9", 2}} {
		log, err := events.Open(path, "run")
		if err != nil {
			t.Fatal(err)
		}
		recordPanic(log, etcd.Exit{Stack: c.stack})
		if kept := log.After(0); len(kept) != c.want || kept[c.want-1].Stack != c.stack {
			t.Errorf("run %d: %+v", run, kept)
		}
		if err := log.Close(); err != nil {
			t.Fatal(err)
		}
	}
}
