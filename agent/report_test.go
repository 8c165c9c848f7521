package agent

import (
	"strings"
	"testing"

	"github.com/rs/zerolog"

	"muster/bootstrap"
)

// TestFirstHintOfARowIsLogged: a board that begins to wait for something stays in its row, and must not do so silently.
func TestFirstHintOfARowIsLogged(t *testing.T) {
	var log strings.Builder
	r := reporter{log: zerolog.New(&log)}
	for i, step := range []struct {
		row    bootstrap.Row
		hint   string
		logged bool
	}{
		{bootstrap.Moved, "", true},
		{bootstrap.Moved, "", false},
		{bootstrap.Moved, "wait", true},
		{bootstrap.Moved, "", false},
		{bootstrap.Moved, "wait a little longer", false},
		{bootstrap.Restart, "look", true},
		{bootstrap.Restart, "look", false},
		{bootstrap.Moved, "", true},
		{bootstrap.Moved, "wait", true},
	} {
		log.Reset()
		r.decided(bootstrap.Action{Do: bootstrap.Wait, Row: step.row, Hint: step.hint}, nil)
		if logged := log.Len() > 0; logged != step.logged || logged && !strings.Contains(log.String(), step.hint) {
			t.Errorf("step %d, %+v: the log has %q", i, step, log.String())
		}
	}
}

func TestStatusLine(t *testing.T) {
	for want, c := range map[string]struct {
		act      bootstrap.Action
		warnings []string
	}{
		"restart: etcd runs": {act: bootstrap.Action{Row: bootstrap.Restart, Why: "etcd runs", Hint: "none is needed"}},
		"idle/no-profile: no profile; run agent join": {act: bootstrap.Action{Row: bootstrap.NoProfile,
			Why:  "no profile",
			Hint: "run agent join", WaitsFor: []string{"profile"}}},
		"restart: etcd runs; muster.yaml was not taken": {act: bootstrap.Action{Row: bootstrap.Restart,
			Why: "etcd runs"}, warnings: []string{"muster.yaml was not taken"}},
	} {
		if got := statusLine(c.act, c.warnings); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
