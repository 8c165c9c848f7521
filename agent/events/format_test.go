package events

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/wholefile"
)

func TestRewriteKeepsUnknownKeysOfEvents(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events.jsonl")
	// The torn last line makes the log rewrite its file.
	if err := os.WriteFile(path, []byte(`{"number":1,"text":"one","later":{"a":1}}`+"\n"+`{"num`), 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := Open(path, "run")
	if err != nil {
		t.Fatal(err)
	}
	l.Add(control.Event{Text: "two"})
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if lines := strings.Split(string(text), "\n"); err != nil || len(lines) != 3 ||
		!strings.Contains(lines[0], `"later":{"a":1}`) || strings.Count(string(text), `"format":2`) != 2 {
		t.Errorf("%v: %s", err, text)
	}
}

func TestNewerEventsAreNotOpened(t *testing.T) {
	path := filepath.Join(t.TempDir(), "events.jsonl")
	if err := os.WriteFile(path, []byte(`{"number":1}`+"\n"+`{"format":3,"number":"2"}`+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(path, "run"); !errors.Is(err, wholefile.ErrNewer) {
		t.Errorf("opened with %v", err)
	}
}
