package agent

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
)

func TestLargeBugReportArrives(t *testing.T) {
	d, want, err := largeBugReport(t, func() string { return strings.Repeat("a long event ", 60) })
	if err != nil || len(d.Events) < want {
		t.Errorf("%d bytes of events, want %d or more: %v", len(d.Events), want, err)
	}
}

func TestBugReportThatStaysTooLargeSaysSo(t *testing.T) {
	_, _, err := largeBugReport(t, func() (noise string) {
		for range 200 {
			noise += rand.Text()[:5] + " "
		}
		return noise
	})
	if err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("the board that asked got %v", err)
	}
}

func TestBugReportShowsALeakedGoroutine(t *testing.T) {
	go func() { <-make(chan int) }()
	at := loopback(t, 1)[0]
	one := startAgent(t, t.TempDir(), "one", at, loopbackProfile(t, 5, 3, at))
	one.status(t, "runs", func(control.Status) bool { return true })
	d, err := one.client.Call(t.Context(), control.GetDossier, boardID("one"))
	if err != nil || !strings.Contains(d.GoroutineLeaks, t.Name()) {
		t.Errorf("%v; the leaks are: %s", err, d.GoroutineLeaks)
	}
}

// largeBugReport fetches the bug report of a board whose long events stand in for the state of a large fleet.
func largeBugReport(t *testing.T, text func() string) (d control.Dossier, eventBytes int, err error) {
	at, dir := loopback(t, 2), t.TempDir()
	var events []byte
	for n := range 900 {
		events = fmt.Appendf(events, `{"number":%d,"text":%q}`+"\n", n+1, text())
	}
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "state"), 0o700),
		os.WriteFile(filepath.Join(dir, "state", "events.jsonl"), events, 0o600)); err != nil {
		t.Fatal(err)
	}
	profile := loopbackProfile(t, 5, 3, at[0])
	one := startAgent(t, t.TempDir(), "one", at[0], profile)
	startAgent(t, dir, "two", at[1], profile)
	one.status(t, "has met the other", func(s control.Status) bool { return len(s.Boards) == 2 })
	d, err = one.client.Call(t.Context(), control.GetDossier, boardID("two"))
	return d, len(events), err
}
