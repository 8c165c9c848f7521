package start

import (
	"context"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/profilefile"
	"muster/profiles"
)

const (
	savedProfile = ".config/muster/profile.yaml"
	savedKey     = ".config/muster/owner.key"
	savedPublic  = ".config/muster/owner.pub"
)

// filesHere returns the content of all files below the current directory.
func filesHere(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := os.ReadFile(name)
		files[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// mustInit runs "agent init" with the current directory as the home, and returns the profile at this path.
func mustInit(t *testing.T, flags, path string) (p *profiles.Profile, printed string) {
	t.Helper()
	code, out, errs := newTestApp(t).OnLaptop(t, "init "+flags)
	if code != 0 {
		t.Fatalf("init %s: exit %d: %s%s", flags, code, out, errs)
	}
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(out+errs, p.Secret.Reveal()) {
		t.Error("the secret was printed")
	}
	return p, out
}

func TestInit(t *testing.T) {
	t.Chdir(t.TempDir())
	p, out := mustInit(t, "--boards 4 --no-passphrase", savedProfile)
	if p.Cluster != "lab" || p.Boards != 4 || p.Hostname != "lab-{id}" {
		t.Errorf("cluster %s, %d boards, host names %s", p.Cluster, p.Boards, p.Hostname)
	}
	if len(p.OwnerKeys) != 1 || !strings.HasSuffix(filesHere(t)[savedPublic], "\n"+p.OwnerKeys[0]+"\n") {
		t.Errorf("the profile trusts %v, and not the new key", p.OwnerKeys)
	}
	for _, name := range []string{savedProfile, savedKey} {
		if info, err := os.Stat(name); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s is not private: %v, %v", name, info, err)
		}
	}
	if !profilefile.IsNewFleet(savedProfile, p) {
		t.Error("the first boards may not create the cluster")
	}
	for _, want := range []string{savedProfile, savedKey, "\n  agent card\n", "\n  agent install HOST"} {
		if !strings.Contains(out, want) || strings.Contains(out, "export") {
			t.Errorf("want %q, and no variable to set:\n%s", want, out)
		}
	}
}

func TestInitReusesTheKeyForASecondFleet(t *testing.T) {
	for _, missing := range []string{"", savedPublic, savedKey} {
		t.Chdir(t.TempDir())
		first, _ := mustInit(t, "--no-passphrase", savedProfile)
		if missing != "" {
			os.Remove(missing)
		}
		before := filesHere(t)
		second, out := mustInit(t, "--cluster Barn --out barn/muster.yaml", "barn/muster.yaml")
		if !slices.Equal(first.OwnerKeys, second.OwnerKeys) || first.Secret == second.Secret {
			t.Errorf("without %q: the fleets trust %v and %v, or share a secret", missing, first.OwnerKeys, second.OwnerKeys)
		}
		after := filesHere(t)
		maps.DeleteFunc(after, func(name, _ string) bool { return strings.HasPrefix(name, "barn/") })
		if !maps.Equal(before, after) {
			t.Errorf("without %q: the first fleet's files have changed", missing)
		}
		if second.Hostname != "barn-{id}" || !strings.Contains(out, "export MUSTER_PROFILE=") {
			t.Errorf("without %q: host names %s, and it printed:\n%s", missing, second.Hostname, out)
		}
	}
}

func TestInitForAnApplication(t *testing.T) {
	t.Chdir(t.TempDir())
	pg, _ := mustInit(t, "--no-passphrase --application PostgreSQL --out pg.yaml", "pg.yaml")
	if !slices.Equal(pg.Rollout.Checks, []string{"http://127.0.0.1:8008/read-only?lag=100MB"}) {
		t.Errorf("PostgreSQL's checks: %v", pg.Rollout.Checks)
	}
	kube, said := mustInit(t, "--application k3s --out kube.yaml", "kube.yaml")
	if !strings.Contains(said, "kube.yaml.application") || !strings.Contains(said, "copy of all three files") {
		t.Errorf("the user is not told to keep the choice of application:\n%s", said)
	}
	if kube.Discovery.GossipPort != 7947 || len(kube.Rollout.Checks) != 0 {
		t.Errorf("k3s: port %d, checks %v", kube.Discovery.GossipPort, kube.Rollout.Checks)
	}
	if filesHere(t)["kube.yaml.application"] != "application: k3s\ncluster: lab\n" {
		t.Error("later cards would not get the application")
	}

	// A new fleet in the place of a deleted one must not inherit its application.
	os.Remove("kube.yaml")
	mustInit(t, "--out kube.yaml", "kube.yaml")
	if _, inherited := filesHere(t)["kube.yaml.application"]; inherited {
		t.Error("the new fleet's cards would set up k3s")
	}
}

func TestInitChangesNothingIfItRefuses(t *testing.T) {
	for _, c := range []struct {
		flags string
		code  int
		says  string
	}{
		{"--no-passphrase --out other.yaml", exit.Refused, "already the profile of cluster other"},
		{"--no-passphrase --out notes.txt", exit.Refused, "not overwritten"},
		{"--no-passphrase --cluster taken", exit.Refused, "such as --cluster taken3"},
		{"", exit.BadUsage, "--no-passphrase"},
		{"--passphrase-file empty", exit.BadUsage, "the passphrase is empty"},
		{"--passphrase-file empty --no-passphrase", exit.BadUsage, "cannot be used together"},
		{"--no-passphrase --voters 2", exit.BadUsage, "voters"},
		{"--no-passphrase --boards 0", exit.BadUsage, "greater than 0"},
		{"--no-passphrase --cluster my_lab", exit.BadUsage, "cluster"},
		{"--no-passphrase --application postgres", exit.BadUsage, "postgresql"},
		{"--no-passphrase --out .", exit.BadUsage, "is a directory"},
		{"--no-passphrase --out new/", exit.BadUsage, "is a directory"},
		{"--no-passphrase --out " + savedKey, exit.BadUsage, "the file of the signing key"},
		{"--no-passphrase --out -", exit.BadUsage, "agent profile new"},
		{"--no-passphrase --out notes.txt/lab.yaml", exit.Failed, "cannot create"},
		{"--key notes.txt", exit.BadUsage, "not a private key"},
	} {
		t.Chdir(t.TempDir())
		clitest.MustWrite(t, "empty", nil)
		clitest.MustWrite(t, "notes.txt", []byte("buy more boards\n"))
		if err := os.Rename(clitest.WriteProfile(t, "other"), "other.yaml"); err != nil {
			t.Fatal(err)
		}
		before := filesHere(t)
		a := newTestApp(t)
		a.NameTaken = func(_ context.Context, p *profiles.Profile) bool {
			return p.Cluster == "taken" || p.Cluster == "taken2"
		}
		if code, _, errs := a.OnLaptop(t, "init "+c.flags); code != c.code || !strings.Contains(errs, c.says) {
			t.Errorf("init %s: exit %d: %s", c.flags, code, errs)
		}
		if after := filesHere(t); !maps.Equal(before, after) {
			t.Errorf("init %s left %v", c.flags, slices.Sorted(maps.Keys(after)))
		}
	}
}

func TestInitWritesNothingIfThePassphrasesDiffer(t *testing.T) {
	t.Chdir(t.TempDir())
	viewer, terminal := clitest.OpenTerminal(t)
	a := newTestApp(t)
	a.Stdin = terminal
	a.Environ = append(a.Environ, "HOME=.")
	wait := a.Start(t.Context(), t, "init")
	for _, answer := range [][2]string{{"Passphrase for the new key", "one\r"}, {"Repeat the passphrase", "two\r"}} {
		clitest.Eventually(t, answer[0], func() bool { return strings.Contains(a.Err.String(), answer[0]) })
		if _, err := viewer.WriteString(answer[1]); err != nil {
			t.Fatal(err)
		}
	}
	if code := wait(); code != exit.Failed || len(filesHere(t)) != 0 {
		t.Errorf("exit %d, and the files %v: %s", code, slices.Sorted(maps.Keys(filesHere(t))), a.Err)
	}
}
