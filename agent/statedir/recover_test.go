package statedir

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"muster/bootstrap"
)

// TestExchangeFinishesWhatWasCutOff leaves the directory as a power cut can leave it after each step, and calls again.
func TestExchangeFinishesWhatWasCutOff(t *testing.T) {
	next := Record{ID: "a", Life: "a2"}
	archived := removedEntry()
	for name, cutOff := range map[string]func(d *Dir) error{
		"before anything":  func(*Dir) error { return nil },
		"between the two":  func(d *Dir) error { return d.Archive().Add(archived) },
		"after all of it":  func(d *Dir) error { return d.Exchange(archived, next) },
		"without any data": func(d *Dir) error { return os.RemoveAll(d.Path("etcd", "member")) },
	} {
		t.Run(name, func(t *testing.T) {
			d := filled(t, "old")
			if err := errors.Join(d.Build(next, member("new")), cutOff(d), d.Exchange(archived, next)); err != nil {
				t.Fatal(err)
			}
			want := map[string]string{"etcd": "new", filepath.Join("archive", archived.Name): "old"}
			if name == "without any data" {
				delete(want, filepath.Join("archive", archived.Name))
			}
			for path, want := range want {
				if got, err := os.ReadFile(d.Path(path, "member", "db")); err != nil || string(got) != want {
					t.Errorf("%s holds %q, %v; want %q", path, got, err, want)
				}
			}
			if m := d.SignatureMatch(next); m != bootstrap.MatchSame {
				t.Errorf("the new data belongs to its board: %v", m)
			}
			if left, err := filepath.Glob(d.Path("etcd.*")); err != nil || len(left) > 0 {
				t.Errorf("left behind: %v, %v", left, err)
			}
		})
	}
}

// TestExchangeTakesOnlyItsOwn: what was built for another life, or is gone, takes nobody's place.
func TestExchangeTakesOnlyItsOwn(t *testing.T) {
	other := Record{ID: "a", Life: "a1b"}
	next := Record{ID: "a", Life: "a2"}
	d := filled(t, "old")
	if err := d.Build(other, member("of before")); err != nil {
		t.Fatal(err)
	}
	if err := d.Exchange(removedEntry(), next); err == nil {
		t.Error("data of an earlier attempt took the place of the present")
	}
	if err := d.DropBuilt(); err != nil {
		t.Fatal(err)
	}
	if err := d.Exchange(removedEntry(), next); err == nil {
		t.Error("nothing took the place of the present data")
	}
	if got, err := os.ReadFile(d.Path("etcd", "member", "db")); err != nil || string(got) != "old" {
		t.Errorf("the present data: %q, %v", got, err)
	}
}

// TestBuildLeavesNothingIfItFails: the present data is in its place, and nothing half done is left.
func TestBuildLeavesNothingIfItFails(t *testing.T) {
	d, full := filled(t, "old"), errors.New("no space left on device")
	err := d.Build(Record{}, func(path string) error { return errors.Join(member("half")(path), full) })
	if !errors.Is(err, full) {
		t.Errorf("%v, want %v", err, full)
	}
	if files, err := os.ReadDir(d.path); err != nil || len(files) != 1 || files[0].Name() != "etcd" {
		t.Errorf("the directory holds %v, %v", files, err)
	}
}

// filled is a state directory with data.
func filled(t *testing.T, text string) *Dir {
	t.Helper()
	d := &Dir{path: t.TempDir()}
	if err := errors.Join(member(text)(d.Path("etcd")), d.SignData(Record{ID: "a",
		Life: "a1"})); err != nil {
		t.Fatal(err)
	}
	return d
}

// member makes a data directory whose database holds a text.
func member(text string) func(path string) error {
	return func(path string) error {
		return errors.Join(os.MkdirAll(filepath.Join(path, "member"), 0o700),
			os.WriteFile(filepath.Join(path, "member", "db"), []byte(text), 0o600))
	}
}
