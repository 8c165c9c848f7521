package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

func typedProfile(t *testing.T, more string) string {
	t.Helper()
	secret, err := profiles.NewSecret(nil)
	path := filepath.Join(t.TempDir(), "lab.yaml")
	if err == nil {
		err = os.WriteFile(path, []byte("cluster: lab\nsecret: "+secret.Reveal()+"\n"+more), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

func TestProfileCheckReportsWhatCannotWork(t *testing.T) {
	path := typedProfile(t, "backup: {to: /home/pi}\n")
	if code, out, errs := newTestApp(t).do(t, "profile", "check", path); code != exit.BadUsage || out != "" ||
		!strings.HasPrefix(errs, path+":3: backup.to: the service cannot write") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
	if code, _, errs := newTestApp(t).do(t, "profile", "show", path); code != exit.Done {
		t.Errorf("the profile cannot be used any more: %s", errs)
	}
	path = typedProfile(t, "backup: {to: /backup}\n")
	if code, out, errs := newTestApp(t).do(t, "profile", "check", path); code != exit.Done ||
		!strings.Contains(out, ": ok: ") || !strings.HasPrefix(errs, "agent: warning: "+path+":3: backup.to: ") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
}

// An edition goes to boards of older versions, and is compared as text.
func TestProfileApplySendsCleanSpellings(t *testing.T) {
	a := newTestApp(t)
	a.stdin = strings.NewReader("cluster: lab\nbackup: {every: 1 day}\ndiscovery:\n  mdns: no\n  seeds: B, a:2379\n---\n")
	p, _, err := a.readApplied(t.Context(), "-")
	if err != nil {
		t.Fatal(err)
	}
	v := p.Settings()
	if v["backup.every"] != "24h" || v["discovery.mdns"] != "false" || v["discovery.seeds"] != `["a:2379", "b:7946"]` {
		t.Errorf("the edition is\n%s", v)
	}
	if !strings.Contains(a.err.String(), "etcd's port") {
		t.Errorf("stderr: %s", a.err)
	}
}

func TestFlagsTakeTheSpellingsOfAProfile(t *testing.T) {
	for _, c := range []struct{ verb, flag, typed, want string }{
		{"join", "timeout", "1d", "24h0m0s"},
		{"wait", "timeout", "10 min", "10m0s"},
		{"wait", "timeout", "infinity", "infinity"},
		{"snapshot save", "timeout", "1.500s", "1.5s"},
		{"restore", "ago", "2 hours", "2h0m0s"},
		{"restore", "revision", "10,000", "10000"},
		{"leave", "yes", "no", "false"},
		{"status", "output", "JSON", "json"},
		{"run", "address", "10.0.0.7/24", "10.0.0.7"},
		{"run", "address", "[fd00::1]", "fd00::1"},
		{"join", "timeout", "10M", "minutes or months"},
		{"profile new", "boards", "010", "octal"},
	} {
		verb, _, err := newTestApp(t).newRoot().Find(strings.Fields(c.verb))
		if err != nil {
			t.Fatal(err)
		}
		value := verb.Flags().Lookup(c.flag).Value
		if err := value.Set(c.typed); err == nil && value.String() != c.want ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s --%s %s: %s, %v; want %s", c.verb, c.flag, c.typed, value, err, c.want)
		}
	}
	_, out, _ := newTestApp(t).do(t, "profile", "new", "--seed", "10.0.0.1,10.0.0.2")
	if !strings.Contains(out, `seeds: ["10.0.0.1", "10.0.0.2"]`) {
		t.Errorf("profile new wrote\n%s", out)
	}
}

func TestProfileShowWithOnlyTheRunDirOfAnAgent(t *testing.T) {
	a := newTestApp(t)
	serveFake(t, a.runDir, &fakeAgent{status: []control.Status{healthy()}})
	if code, _, errs := a.do(t, "profile", "show"); code != exit.Failed ||
		!strings.Contains(errs, "hint: add the --config-dir and --state-dir") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
