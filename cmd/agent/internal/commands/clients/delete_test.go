package clients

import (
	"context"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/estimate"
	"muster/internal/wording"
)

func TestPromptsEstimateLongOperations(t *testing.T) {
	for want, got := range map[string]string{
		"about 3 minutes":    deleteOptions{prefix: "logs/"}.question(3 * estimate.DeletedPerMinute),
		"about 2 minutes":    estimate.Recovery(control.RecoverySource{Snapshot: &control.Snapshot{Size: 2 * estimate.RecoveredBytesPerMinute}}),
		"less than a minute": estimate.Recovery(control.RecoverySource{}),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if got := (deleteOptions{prefix: "logs/"}).question(3); strings.Contains(got, "minute") {
		t.Errorf("three keys need no estimate: %q", got)
	}
}

func TestDelete_AwaitsARestartingAgent(t *testing.T) {
	a := newTestApp(t)
	a.Global.RunDir = a.RunDir
	control.AnnounceRestart(a.RunDir)
	ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer cancel()
	_, err := groupOf(a).deleteKeys(ctx, &deleteOptions{prefix: "logs/", check: true})
	if err == nil || ctx.Err() == nil {
		t.Errorf("the command did not wait: %v", err)
	}
}

// A full disk has no room for a snapshot, and the deletion is the way out. No agent runs here, so none can be saved.
func TestDelete_WithoutASnapshot(t *testing.T) {
	for _, c := range []struct {
		yes       bool
		answer    string
		continues bool
	}{{true, "", true}, {false, "y\n", true}, {false, "n\n", false}} {
		a := newTestApp(t)
		a.Global.RunDir, a.Stdin = a.RunDir, strings.NewReader(c.answer)
		var o deleteOptions
		o.Yes, o.Timeout = c.yes, time.Minute
		err := groupOf(a).saveBeforeCompaction(t.Context(), &o, func(string) {})
		if (err == nil) != c.continues || o.fromSnapshot != "" {
			t.Errorf("%+v: %v, undo %q", c, err, o.fromSnapshot)
		}
	}
}

// A resumed deletion spares keys that the first command would delete, so its output must not advise that command.
func TestDelete_OutcomeOfAResumption(t *testing.T) {
	for _, c := range []struct {
		check     bool
		result    control.Deleted
		says, not string
	}{
		{false, control.Deleted{Found: 3, Deleted: 2, Left: 1, Revision: 7}, "--revision 7", "--compact"},
		{true, control.Deleted{Found: 3}, "including those that clients have written", "wildcards"},
		{false, control.Deleted{}, "Found 0 keys", "wildcards"},
	} {
		got := deleteOptions{prefix: "k", resume: "delete-x", check: c.check}.outcome(c.result, wording.Reader{})
		if !strings.Contains(got, c.says) || strings.Contains(got, c.not) {
			t.Errorf("want %q without %q:\n%s", c.says, c.not, got)
		}
	}
}
