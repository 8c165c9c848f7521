package secrets

import (
	"errors"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/wording"
)

func TestExpelTellsWhatApplicationsStillAllow(t *testing.T) {
	const locks, complete, k3s = "permanently lock", "Expulsion complete", "cannot lock pi-12 out of k3s"
	for name, c := range map[string]struct {
		found       foundApplications
		both, never []string // in the prompt and in the result
	}{
		"none": {never: []string{"PostgreSQL", "k3s"}},
		"PostgreSQL's setup": {foundApplications{postgres: true},
			[]string{"primary replaces the passwords", "new service file"}, []string{"k3s", "yourself"}},
		"the manual recipe": {foundApplications{manualPostgres: true},
			[]string{"pi-12 can still log in"}, []string{locks, "primary replaces"}},
		"k3s": {foundApplications{k3s: true}, []string{k3s, "docs/recipes/k3s.md"}, []string{locks, complete, "PostgreSQL"}},
		"partly read": {foundApplications{k3s: true, unknown: errors.New("timed out")},
			[]string{k3s, "Cannot check", "timed out"}, []string{locks, complete}},
	} {
		prompt := c.found.promise("pi-12") + c.found.before("pi-12")
		result := c.found.success() + c.found.after("pi-12", false, wording.Reader{})
		for _, want := range c.both {
			if !strings.Contains(prompt, want) || !strings.Contains(result, want) {
				t.Errorf("%s lacks %q:\n%s\n%s", name, want, prompt, result)
			}
		}
		for _, unwanted := range c.never {
			if strings.Contains(prompt+result, unwanted) {
				t.Errorf("%s has %q:\n%s\n%s", name, unwanted, prompt, result)
			}
		}
	}
}

func TestExpelFetchesTheServiceFileWithTheNewProfile(t *testing.T) {
	const want = "\n  (umask 077; agent etcdctl --profile new.yaml get --print-value-only /cards/postgresql/service > FILE)\n"
	if got := (foundApplications{postgres: true}).after("pi-12", false, wording.Reader{Profile: "new.yaml"}); !strings.HasSuffix(got, want) {
		t.Error(got)
	}
}

func TestExpelGoesOnIfTheKeysCannotBeRead(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{},
		Statuses: []control.Status{withSecrets("former00", "", control.SecretSettled)},
		After:    []control.Status{withSecrets("ours0000", "", control.SecretSettled)}})
	code, out, errs := a.Do(t, "expel", "pi-12", "--yes")
	if code != exit.Done || strings.Count(out, "Cannot check whether PostgreSQL or k3s") != 2 ||
		strings.Contains(out, "permanently lock") {
		t.Errorf("exit %d, %s%s", code, out, errs)
	}
}
