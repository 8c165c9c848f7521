package change

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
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
	if code, out, errs := newTestApp(t).Do(t, "profile", "check", path); code != exit.BadUsage || out != "" ||
		!strings.HasPrefix(errs, path+":3: backup.to: the service cannot write") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
	if code, _, errs := newTestApp(t).Do(t, "profile", "show", path); code != exit.Done {
		t.Errorf("the profile cannot be used any more: %s", errs)
	}
	path = typedProfile(t, "backup: {to: /backup}\n")
	if code, out, errs := newTestApp(t).Do(t, "profile", "check", path); code != exit.Done ||
		!strings.Contains(out, ": ok: ") || !strings.HasPrefix(errs, "agent: warning: "+path+":3: backup.to: ") {
		t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
	}
}

// An edition may go to boards that run another version, and is compared as text.
func TestProfileApplySendsCleanSpellings(t *testing.T) {
	a := newTestApp(t)
	a.Stdin = strings.NewReader("cluster: lab\nbackup: {every: 1 day}\ndiscovery:\n  mdns: no\n  seeds: B, a:2379\n---\n")
	p, _, err := groupOf(a).readApplied(t.Context(), "-")
	if err != nil {
		t.Fatal(err)
	}
	v := p.Settings()
	if v["backup.every"] != "24h" || v["discovery.mdns"] != "false" || v["discovery.seeds"] != `["a:2379", "b:7946"]` {
		t.Errorf("the edition is\n%s", v)
	}
	if !strings.Contains(a.Err.String(), "etcd's port") {
		t.Errorf("stderr: %s", a.Err)
	}
}

func TestProfileShowWithOnlyTheRunDirOfAnAgent(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}})
	if code, _, errs := a.Do(t, "profile", "show"); code != exit.Failed ||
		!strings.Contains(errs, "hint: add the --config-dir and --state-dir") {
		t.Errorf("exit %d: %s", code, errs)
	}
}
