package start

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/placing"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

// bootPartition makes a root with a profile on its boot partition.
func bootPartition(t *testing.T, text string) (root, file string) {
	t.Helper()
	root = t.TempDir()
	file = placing.BootPaths(root)[0]
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return root, file
}

func TestJoinFromBoot(t *testing.T) {
	text, err := os.ReadFile(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	root, file := bootPartition(t, string(text))
	for _, want := range []string{
		file + ": installed the profile of cluster lab. Removed the secret from this file, and added " +
			".imported to its name\n",
		"No profile on the boot partition. Looked for " + file + " and " + filepath.Join(root, "boot/muster.yaml") +
			"\n",
	} {
		// Neither the service nor the daemon is started: that would fail the test.
		a := newTestApp(t)
		code, out, errs := a.Do(t, "join", "--from-boot", "--boot-root", root, "--config-dir",
			filepath.Join(root, "etc/muster"))
		if code != exit.Done || out != want || errs != "" {
			t.Errorf("exit %d\nstdout: %s\nwant:   %s\nstderr: %s", code, out, want, errs)
		}
	}
	if p, err := profiles.Load(filepath.Join(root, "etc/muster/profile.yaml")); err != nil || p.Cluster != "lab" {
		t.Errorf("placed: %v", err)
	}
}

func TestJoinFromBootNamesAStraySecret(t *testing.T) {
	text, err := os.ReadFile(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	root, file := bootPartition(t, string(text))
	stray := filepath.Join(filepath.Dir(file), "lab.yaml")
	if err := os.Rename(file, stray); err != nil {
		t.Fatal(err)
	}
	a := newTestApp(t)
	code, out, errs := a.Do(t, "join", "--from-boot", "--boot-root", root, "--config-dir",
		filepath.Join(root, "etc/muster"))
	if code != exit.Done || !strings.HasPrefix(out, "No profile on the boot partition") ||
		!strings.HasPrefix(errs, "agent: join: "+stray+": contains a fleet's secret") {
		t.Errorf("exit %d\nstdout: %s\nstderr: %s", code, out, errs)
	}
}

func TestJoinFromBootRefused(t *testing.T) {
	root, file := bootPartition(t, "cluster: lab\nboards: three\n")
	a := newTestApp(t)
	code, out, errs := a.Do(t, "join", "--from-boot", "--boot-root", root)
	if code != exit.BadUsage || out != "" || !strings.Contains(errs, file+":2: boards: ") ||
		!strings.Contains(errs, "agent: join: the profile is not valid: 2 problems\n  hint: ") {
		t.Errorf("bad: exit %d, stdout %q\n%s", code, out, errs)
	}

	text, err := os.ReadFile(clitest.WriteProfile(t, "lab"))
	if err != nil {
		t.Fatal(err)
	}
	root, file = bootPartition(t, string(text))
	state := filepath.Join(root, "state")
	if err := os.MkdirAll(state, 0o700); err != nil {
		t.Fatal(err)
	}
	record := `{"id": "a", "life": "a1", "fleet": {"Cluster": "home", "Fingerprint": "0123456789abcdef"}}`
	if err := os.WriteFile(filepath.Join(state, "board.json"), []byte(record), 0o600); err != nil {
		t.Fatal(err)
	}
	a = newTestApp(t)
	code, _, errs = a.Do(t, "join", "--from-boot", "--boot-root", root, "--state-dir", state)
	if want := "agent: join: " + file + `: this board belongs to cluster "home", but the profile is for cluster "lab"` +
		"\n  hint: to keep the board in its current fleet, remove the file"; code != exit.Refused ||
		!strings.HasPrefix(errs, want) {
		t.Errorf("another fleet: exit %d\n%s", code, errs)
	}
}

func TestJoinNeedsRoot(t *testing.T) {
	root, file := bootPartition(t, "")
	for _, args := range [][]string{{"--profile", clitest.WriteProfile(t, "lab")},
		{"--from-boot", "--boot-root", root}} {
		a := newTestApp(t)
		a.Service.IsRoot = func() bool { return false }
		a.Service.Installed = func(context.Context) (bool, error) {
			t.Error("the service was looked for")
			return true, nil
		}
		code, out, errs := a.Do(t, append([]string{"join"}, args...)...)
		if code != exit.Failed || out != "" || !strings.HasPrefix(errs,
			"agent: join: installing a profile requires root\n  hint: sudo agent join "+args[0]) {
			t.Errorf("%q: exit %d, stdout %q\n%s", args, code, out, errs)
		}
		if made, _ := filepath.Glob(filepath.Join(a.RunDir, "*")); len(made) > 0 {
			t.Errorf("made %q", made)
		}
	}
	if _, err := os.Stat(file); err != nil {
		t.Error(err)
	}
}
