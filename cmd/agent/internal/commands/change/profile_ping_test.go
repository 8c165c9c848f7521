package change

import (
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/rollout"
	"muster/internal/settings"
)

func TestPingIsDecided(t *testing.T) {
	for _, c := range []struct {
		name   string
		alert  *control.Alert
		waited time.Duration
		want   bool
	}{
		{"the board has not answered", nil, time.Hour, false},
		{"no attempt yet", &control.Alert{}, time.Hour, false},
		{"accepted", &control.Alert{Age: new(int64)}, 0, true},
		{"failed", &control.Alert{Error: "no"}, 0, true},
		{"the leader has just restarted", &control.Alert{Stopped: "pi-1 is offline"}, time.Second, false},
		{"a board stays offline", &control.Alert{Stopped: "pi-1 is offline"}, pingsSettle, true},
	} {
		if got := pingIsDecided(c.alert, c.waited); got != c.want {
			t.Errorf("%s: %v", c.name, got)
		}
	}
}

func TestTheMaskedURLCannotBeSet(t *testing.T) {
	code, _, errs := newTestApp(t).Do(t, "profile", "set", "--yes", "alert.ping=https://monitor.example.com/...")
	if code != exit.BadUsage || !strings.Contains(errs, "masked") {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestAMaskedURLIsNotOfferedForPasting(t *testing.T) {
	got := profileLines(settings.Values{"alert.ping": `"https://a/TOKEN"`, "etcd.history": "2h",
		"rollout.checks": `["http://localhost/?TOKEN"]`})
	if strings.Contains(got, "TOKEN") || strings.Contains(got, "...") || strings.Count(got, "that you typed") != 2 ||
		!strings.Contains(got, "history: 2h") {
		t.Error(got)
	}
	if got := profileLines(settings.Values{"alert.ping": `""`}); !strings.Contains(got, `ping: ""`) {
		t.Error(got)
	}
}

func TestRefusalsSayWhereTheWholeURLIs(t *testing.T) {
	fleet := fleetWith(t, `alert.ping: "https://a/TOKEN1"`, `alert: {ping: "https://a/TOKEN2"}`)
	_, unnamed := planSet(settings.Values{"etcd.history": "2h"}, fleet)
	for _, err := range []error{unnamed, errMaskedPing()} {
		if hint := exit.Of(err).Hint.String(); !strings.Contains(hint, "agent profile show --full") {
			t.Errorf("%v: %s", err, hint)
		}
	}
}

func TestApplyClearsNoDestination(t *testing.T) {
	const stick, ping = "backup: {to: /mnt/a}\n", "alert: {ping: 'https://a/TOKEN'}\n"
	for _, c := range []struct{ now, file, hint string }{
		{stick + ping, ping, "agent profile set backup.to="},
		{stick + ping, stick, "agent profile set alert.ping="},
		{stick + ping, "backup: {to: /mnt/b}\nalert: {ping: 'https://b/'}", ""},
		{"etcd: {history: 2h}", "", ""},
	} {
		file := fleetWith(t, "", c.file).Boards[0].Values
		got := ""
		if err := refuseClearing("old.yaml", file.Differences(fleetWith(t, "", c.now).Boards), 1); err != nil {
			got = err.Error() + exit.Of(err).Hint.String()
		}
		if (got == "") != (c.hint == "") || !strings.Contains(got, c.hint) || strings.Contains(got, "TOKEN") {
			t.Errorf("%q over %q: %q", c.file, c.now, got)
		}
	}
}

func TestApplyRefusesAFileThatWouldEndTheCopies(t *testing.T) {
	for file, want := range map[string]int{"": exit.Refused, "backup: {to: /mnt/b}\n": exit.Done} {
		a, f := busy(t, "", rollout.Idle, rollout.Settings)
		f.Says(agenttest.Healthy())
		f.before.Settings = fleetWith(t, "", "backup: {to: /mnt/a}\n").Boards[0].Values
		f.after = f.before
		a.Stdin = strings.NewReader("cluster: lab\n" + file)
		code, out, errs := a.Do(t, "profile", "apply", "-", "--check")
		if code != want || want == exit.Refused && !strings.Contains(errs, "agent profile set backup.to=") {
			t.Errorf("%q: exit %d, want %d: %s%s", file, code, want, out, errs)
		}
	}
}
