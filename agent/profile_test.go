package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/placing"
	"muster/agent/statedir"
	"muster/profiles"
)

func TestProfileFileIsReadWhenItComes(t *testing.T) {
	f := profileFile{path: filepath.Join(t.TempDir(), "profile.yaml")}
	now := time.Now()
	if f.load(now) || f.problem != "" {
		t.Errorf("no file: %q", f.problem)
	}
	if err := os.WriteFile(f.path, []byte("cluster: lab\nboards: many\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if f.load(now) || !strings.Contains(f.problem, "profile.yaml:2: boards:") {
		t.Errorf("a bad file: %q", f.problem)
	}
	good, err := os.ReadFile(writeProfile(t, profiles.NewOptions{Cluster: "lab"}))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(f.path, good, 0o600); err != nil {
		t.Fatal(err)
	}
	if f.load(now.Add(time.Second)) {
		t.Error("it does not wait before it tries again")
	}
	if !f.load(now.Add(profileRetry)) || f.problem != "" || f.profile.Cluster != "lab" {
		t.Errorf("a good file: %q", f.problem)
	}
}

func TestNoteOfTheBootPartitionIsShown(t *testing.T) {
	at := loopback(t, 1)
	r := startAgent(t, t.TempDir(), "alone", at[0], "")
	root := t.TempDir()
	bad := placing.BootPaths(root)[0]
	text := "cluster: lab\nsecret: " + loadProfile(t, loopbackProfile(t, 1, 1, at[0])).Secret.Reveal() +
		"\nboards: many\n"
	if err := errors.Join(os.MkdirAll(filepath.Dir(bad), 0o700), os.WriteFile(bad, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := placing.FromBoot(r.config.ConfigDir, r.config.StateDir, root); err == nil {
		t.Fatal("a bad profile was taken")
	}
	s := r.status(t, "why it idles", func(s control.Status) bool {
		return strings.Contains(s.Board.Why, "muster.yaml:3: boards: ")
	})
	if s.Board.State != "idle/no-profile" || len(s.Board.Warnings) != 0 {
		t.Errorf("%+v", s.Board)
	}
	// With a valid profile the board runs, and still shows the warning.
	if _, err := placing.FromFile(r.config.ConfigDir, r.config.StateDir, loopbackProfile(t, 1, 1, at[0])); err != nil {
		t.Fatal(err)
	}
	s = r.status(t, "a cluster of one", func(s control.Status) bool {
		return s.Board.State == "found/agreed" && *s.Cluster.Quorum
	})
	if len(s.Board.Warnings) != 1 || !strings.Contains(s.Board.Warnings[0], "muster.yaml:3: boards: ") {
		t.Errorf("warnings %q", s.Board.Warnings)
	}
}

// TestUnchangedProfileIsNotParsedAgain: a change of either file is still noticed at the next check.
func TestUnchangedProfileIsNotParsedAgain(t *testing.T) {
	dir, err := statedir.Open(filepath.Join(t.TempDir(), "state"))
	if err != nil {
		t.Fatal(err)
	}
	defer dir.Close()
	f := profileFile{path: writeProfile(t, profiles.NewOptions{Cluster: "lab"}), state: dir.Path("")}
	active, b, now := loadProfile(t, f.path), &board{dir: dir}, time.Now()
	b.record.Fleet = new(active.Fleet())
	parses := func(after time.Duration) bool {
		now = now.Add(after)
		f.watch(now, b, active)
		return f.parsedAt.Equal(now)
	}
	settle := func() {
		t.Helper()
		if parses(profileRetry); parses(profileRetry) || f.warning.ID != "" {
			t.Fatalf("unchanged files were parsed; warning %q", f.warning.ID)
		}
	}
	parses(0)
	settle()
	if !parses(profileReparse) {
		t.Error("the profile is never parsed again")
	}
	if err := os.WriteFile(dir.LastProfilePath(), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	parses(profileRetry)
	if _, err := statedir.LastProfile(f.state); err != nil {
		t.Errorf("the remembered profile was not repaired: %v", err)
	}
	settle()
	if err := os.WriteFile(f.path, []byte("boards: many\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if parses(profileRetry); f.warning.ID != "profile/unusable" {
		t.Errorf("warning %q about a bad file", f.warning.ID)
	}
}
