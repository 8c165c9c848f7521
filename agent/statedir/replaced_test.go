package statedir

import (
	"os"
	"path/filepath"
	"testing"
)

func TestReplaced(t *testing.T) {
	path := filepath.Join(t.TempDir(), "state")
	d, err := OpenWatched(path)
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	for _, step := range []struct {
		name string
		do   func() error
		want bool
	}{
		{"a file is deleted", func() error { return os.Remove(d.Path(lockFile)) }, false},
		{"moved away", func() error { return os.Rename(path, path+".old") }, true},
		{"another in its place", func() error { return os.Mkdir(path, 0o700) }, true},
		{"that one removed", func() error { return os.Remove(path) }, true},
		{"moved back", func() error { return os.Rename(path+".old", path) }, false},
	} {
		if err := step.do(); err != nil {
			t.Fatal(err)
		}
		if got := d.Replaced(); got != step.want {
			t.Errorf("%s: %v", step.name, got)
		}
	}
}
