package agent

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
)

// TestLargeDossierArrives has long events stand in for the state of a large fleet.
func TestLargeDossierArrives(t *testing.T) {
	at, dir := loopback(t, 2), t.TempDir()
	var events []byte
	for n := range 900 {
		events = fmt.Appendf(events, `{"number":%d,"text":%q}`+"\n", n+1, strings.Repeat("a long event ", 60))
	}
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "state"), 0o700),
		os.WriteFile(filepath.Join(dir, "state", "events.jsonl"), events, 0o600)); err != nil {
		t.Fatal(err)
	}
	profile := loopbackProfile(t, 5, 3, at[0])
	one := startAgent(t, t.TempDir(), "one", at[0], profile)
	startAgent(t, dir, "two", at[1], profile)
	one.status(t, "has met the other", func(s control.Status) bool { return len(s.Boards) == 2 })
	if d, err := one.client.Dossier(t.Context(), boardID("two")); err != nil || len(d.Events) < len(events) {
		t.Errorf("%d bytes of events, want %d or more: %v", len(d.Events), len(events), err)
	}
}
