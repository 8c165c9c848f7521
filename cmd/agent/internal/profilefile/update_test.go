package profilefile

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestUpdate(t *testing.T) {
	shorten := func(text []byte) ([]byte, error) { return text[:3], nil }
	for name, c := range map[string]struct {
		link   func(from, to string) error
		edit   func([]byte) ([]byte, error)
		dryRun bool
		want   string
	}{
		"a symbolic link": {os.Symlink, shorten, false, "old"},
		"a hard link":     {os.Link, shorten, false, "old"},
		"a dry run":       {os.Symlink, shorten, true, "old text"},
		"a failed edit":   {os.Symlink, func([]byte) ([]byte, error) { return nil, errors.New("no") }, false, "old text"},
	} {
		file, link := filepath.Join(t.TempDir(), "lab.yaml"), filepath.Join(t.TempDir(), "profile.yaml")
		if err := errors.Join(os.WriteFile(file, []byte("old text"), 0o600), os.Chmod(file, 0o640),
			c.link(file, link)); err != nil {
			t.Fatal(err)
		}
		changed, err := Update(link, c.dryRun, c.edit)
		if fails := name == "a failed edit"; changed == fails || (err != nil) != fails {
			t.Errorf("%s: changed %t, %v", name, changed, err)
		}
		for _, path := range []string{file, link} {
			text, _ := os.ReadFile(path)
			if info, err := os.Stat(path); err != nil || string(text) != c.want || info.Mode() != 0o640 {
				t.Errorf("%s: %s has %q: %v, %v", name, path, text, info, err)
			}
		}
	}
}
