package change

import (
	"maps"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/problem"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/internal/wording"
	"muster/profiles"
)

// No agent runs here, so any other result shows that the command has asked for one.
func TestSetRefusesBeforeItAsksTheFleet(t *testing.T) {
	for args, want := range map[string]struct {
		code  int
		words string
	}{
		"":                               {exit.BadUsage, "no setting was given"},
		"etcd.histroy=TOKEN":             {exit.BadUsage, `did you mean "etcd.history"?`},
		"etcd.history=soon voters=2":     {exit.BadUsage, "2 problems"},
		"voters=3 voters=3":              {exit.BadUsage, "voters is given twice"},
		"voters=3 https://a/TOKEN":       {exit.BadUsage, "argument 2 is not"},
		"https://a/TOKEN?status=up":      {exit.BadUsage, "argument 1 is not"},
		"rollout.checks=http://a/?TOKEN": {exit.BadUsage, "rollout.checks: "},
		"secret=TOKEN":                   {exit.Refused, "agent rotate"},
		"secret_file=TOKEN":              {exit.Refused, "agent rotate"},
		"cluster=barn":                   {exit.Refused, "cannot be renamed"},
		"voters=3 etcd.tls=false":        {exit.Refused, "agent join --profile FILE"},
		"hostname=":                      {exit.Refused, "agent join --profile FILE"},
		"voters=3":                       {exit.NoAgent, ""},
	} {
		code, out, errs := newTestApp(t).Do(t, strings.Fields("profile set --yes "+args)...)
		if code != want.code || !strings.Contains(errs, want.words) || strings.Contains(out+errs, "TOKEN") {
			t.Errorf("%s: exit %d, want %v: %s%s", args, code, want, out, errs)
		}
	}
}

// The agent would refuse the rollout, so a check must not pass, and no plan is announced.
func TestSetRefusesBesideABoardThatIsTooOld(t *testing.T) {
	s := agenttest.Healthy()
	s.Board.WarningDetails = []problem.Problem{problem.VersionTooOld.Found("b5 runs 0.4.0")}
	for _, flags := range []string{"--check", "--yes"} {
		a, f := busy(t, "", rollout.Idle, rollout.Settings)
		f.Says(s)
		code, out, errs := a.Do(t, strings.Fields("profile set etcd.history=2h "+flags)...)
		if code != exit.Refused || out != "" || !strings.Contains(errs, "b5 runs 0.4.0\n  hint: ") {
			t.Errorf("%q: exit %d: %s%s", flags, code, out, errs)
		}
	}
}

// fleetWith has a board for each text of a profile, named a, b and so on.
func fleetWith(t *testing.T, revision string, files ...string) (f fleetwide.Fleet) {
	t.Helper()
	for i, text := range files {
		p, err := profiles.ParseSettings("", []byte("cluster: lab\n"+text))
		if err != nil {
			t.Fatal(err)
		}
		f.Boards = append(f.Boards, settings.Board{Name: string(rune('a' + i)), Values: p.Settings()})
	}
	f.Editions.Desired.Values = settings.Parse(revision)
	return f
}

func TestPlanSet(t *testing.T) {
	const history, stick = "etcd: {history: 2h}", "backup: {to: /mnt/a}"
	offline, failed := fleetWith(t, "", history), fleetWith(t, "etcd.history: 2h", history)
	offline.Gone, failed.Failed = []string{"b"}, true
	lacking, edited := fleetWith(t, "", "", ""), fleetWith(t, "", "")
	delete(lacking.Boards[1].Values, "etcd.history")
	edited.Reports = []control.Report{{Name: "a", Warnings: []problem.Problem{{ID: problem.ProfileEdited.ID}}}}
	for name, c := range map[string]struct {
		fleet           fleetwide.Fleet
		typed, revision string // no revision: none is requested
		words           string
	}{
		"files that differ": {fleetWith(t, "", stick, ""), "etcd.history: 120m", "etcd.history: 2h", "1h   2h"},
		"an earlier revision": {fleetWith(t, "etcd.history: 2h\nnewer.key: 1", history), "backup.keepers: 1",
			"backup.keepers: 1\netcd.history: 2h\nnewer.key: 1", "backup.keepers"},
		"the default":          {fleetWith(t, "", history), "etcd.history: ", "etcd.history: 1h", "2h   1h"},
		"nothing new":          {fleetWith(t, "", history), "etcd.history: 2h", "", ""},
		"an offline board":     {offline, "etcd.history: 2h", "etcd.history: 2h", "offline"},
		"after a failure":      {failed, "etcd.history: 2h", "etcd.history: 2h", "already use"},
		"edits on every board": {fleetWith(t, "etcd.history: 3h", history), "etcd.history: 2h", "etcd.history: 2h", ""},
		"an unnamed edit": {fleetWith(t, "etcd.history: 1h", "", history), "backup.keepers: 1", "",
			"etcd.history is 2h on b, and would return to the fleet's value, 1h"},
		"an edit that waits for a restart": {edited, "etcd.history: 2h", "etcd.history: 2h", "on a was edited"},
		"a conflict on another board": {fleetWith(t, "", "boards: 5", "boards: 3"), "voters: 5", "",
			"other settings of b"},
		"keys that need each other": {fleetWith(t, "", ""), "voters: 5\nboards: 5", "voters: 5\nboards: 5", "voters"},
		"a board without the key":   {lacking, "etcd.history: 2h", "", "on b does not support this key"},
		"only the token changes": {fleetWith(t, "", `alert: {ping: "https://a/TOKEN1"}`), "alert.ping: https://a/TOKEN2",
			`alert.ping: "https://a/TOKEN2"`, `"https://a/..." (the hidden part differs)`},
		"an unnamed token": {fleetWith(t, `alert.ping: "https://a/TOKEN1"`, `alert: {ping: "https://a/TOKEN2"}`),
			"backup.keepers: 1", "", `value, "https://a/..." (the hidden part differs)`},
		"a token": {fleetWith(t, "", `rollout: {checks: ["http://localhost/?TOKEN"]}`),
			"rollout.checks: http://localhost/a?TOKEN", `rollout.checks: ["http://localhost/a?TOKEN"]`, "/a?..."},
	} {
		plan, err := planSet(settings.Parse(c.typed), c.fleet)
		text := plan.text
		if err != nil {
			text = err.Error() + printed(err)
		}
		if err != nil || !plan.needed {
			plan.revision = nil
		}
		if !maps.Equal(plan.revision, settings.Parse(c.revision)) || !strings.Contains(text, c.words) ||
			strings.Contains(text, "TOKEN") || c.words == "" && err != nil {
			t.Errorf("%s: revision %v, and\n%s", name, plan.revision, text)
		}
	}
}

// The step that the refusal names is accepted, and brings the fleet closer.
func TestSetFollowsTheHintForTiming(t *testing.T) {
	fleet := fleetWith(t, "", "", "")
	_, err := planSet(settings.Values{"etcd.heartbeat": "1s", "etcd.election": "10s"}, fleet)
	if err == nil {
		t.Fatal("the large step was accepted")
	}
	_, hint, _ := strings.Cut(printed(err), "`agent profile set ")
	hint, _, _ = strings.Cut(hint, "`")
	typed, err := readAssignments(strings.Fields(hint))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := planSet(typed, fleet)
	for _, b := range fleet.Boards {
		maps.Copy(b.Values, plan.named)
	}
	if _, last := planSet(settings.Values{"etcd.heartbeat": "1s", "etcd.election": "10s"}, fleet); err != nil ||
		last != nil {
		t.Errorf("%s: %v, and then %v", hint, err, last)
	}
}

// printed returns a failure as a board's console shows it.
func printed(err error) string {
	var b strings.Builder
	exit.Of(err).Print(&b, wording.Reader{})
	return b.String()
}
