package profilefile

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/cmd/agent/internal/cli"
	"muster/profiles"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// initFleet leaves the files of "agent init" at this path.
func initFleet(t *testing.T, path string) *profiles.Profile {
	t.Helper()
	text, err := profiles.New(profiles.NewOptions{})
	must(t, err)
	must(t, os.MkdirAll(filepath.Dir(path), 0o700))
	must(t, os.WriteFile(path, text, 0o600))
	p, err := profiles.Load(path)
	must(t, err)
	must(t, RecordNewFleet(path, p))
	return p
}

func TestOnlyTheOriginalRecordCounts(t *testing.T) {
	for name, c := range map[string]struct {
		change func(t *testing.T, path string) (used string)
		isNew  bool
	}{
		"untouched": {func(_ *testing.T, path string) string { return path }, true},
		"through a link": {func(t *testing.T, path string) string {
			link := filepath.Join(t.TempDir(), "lab.yaml")
			must(t, os.Symlink(path, link))
			return link
		}, true},
		"a copy of the folder": {func(t *testing.T, path string) string {
			backup := t.TempDir()
			must(t, os.CopyFS(backup, os.DirFS(filepath.Dir(path))))
			return filepath.Join(backup, filepath.Base(path))
		}, false},
		"restored later, onto the same inode": {func(t *testing.T, path string) string {
			p, err := profiles.Load(path)
			must(t, err)
			record, _ := readNewFleet(NewFleetPath(path), p)
			record.Written = record.Written.Add(-time.Hour)
			text, err := json.Marshal(record)
			must(t, err)
			must(t, os.WriteFile(NewFleetPath(path), text, 0o600))
			return path
		}, false},
		"another fleet's profile is put in its place": {func(t *testing.T, path string) string {
			other := filepath.Join(t.TempDir(), "other.yaml")
			initFleet(t, other)
			must(t, os.Rename(other, path))
			return path
		}, false},
		"cut short": {func(t *testing.T, path string) string {
			must(t, os.Truncate(NewFleetPath(path), 10))
			return path
		}, false},
	} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "profile.yaml")
			initFleet(t, path)
			path = c.change(t, path)
			p, err := profiles.Load(path)
			must(t, err)
			if got := IsNewFleet(path, p); got != c.isNew {
				t.Errorf("IsNewFleet = %v", got)
			}
		})
	}
}

func TestSeeingAClusterEndsOnlyThatFleetsRecord(t *testing.T) {
	home := t.TempDir()
	second := filepath.Join(home, "second.yaml")
	a := cli.New([]string{"HOME=" + home, Variable + "=" + second}, nil, io.Discard, io.Discard)
	first := initFleet(t, Saved(a))
	other := initFleet(t, second)

	a.Laptop.Profile = first
	a.Laptop.ProfileFlag.Text = filepath.Join(home, "a-copy-of-the-first.yaml")
	SawCluster(a)
	if IsNewFleet(Saved(a), first) {
		t.Error("the default profile can still create a cluster")
	}
	if !IsNewFleet(second, other) {
		t.Error("the other fleet can no longer create its cluster")
	}
}
