package placing

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/statedir"
)

// tree is the files below a root, with their content. "-> PATH" stands for a symbolic link, and "=> PATH" for a hard one.
type tree map[string]string

func (files tree) plant(t *testing.T, root string) {
	t.Helper()
	for _, links := range []bool{false, true} {
		for name, text := range files {
			path := filepath.Join(root, name)
			kind, target, isLink := strings.Cut(text, "> ")
			err := os.MkdirAll(filepath.Dir(path), 0o700)
			switch {
			case err != nil, isLink != links:
			case !isLink:
				err = os.WriteFile(path, []byte(text), 0o644)
			case kind == "-":
				err = os.Symlink(filepath.Join(root, target), path)
			default:
				err = os.Link(filepath.Join(root, target), path)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

// regularFiles reads the tree below root, without its symbolic links.
func regularFiles(t *testing.T, root string) tree {
	t.Helper()
	found := tree{}
	err := filepath.WalkDir(root, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		found[strings.TrimPrefix(path, root+"/")] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func TestEraseImported(t *testing.T) {
	const (
		old     = "boot/restore.db.imported"
		private = "etc/restore.db"
	)
	kept := keptPath("etc", digest([]byte("data")))
	for name, c := range map[string]struct{ before, after tree }{
		"a new card":                           {tree{"boot/firmware/RESTORE.DB.GZ": "data"}, tree{private: "data"}},
		"an upgraded board":                    {tree{old: "data", private: "data"}, tree{private: "data"}},
		"the copy is gone":                     {tree{old: "data"}, tree{kept: "data"}},
		"the copy is cut":                      {tree{old: "data", private: "da"}, tree{private: "da", kept: "data"}},
		"the copy is a link":                   {tree{old: "data", private: "-> " + old}, tree{kept: "data"}},
		"one file with both names":             {tree{old: "data", private: "=> " + old}, tree{private: "data"}},
		"a power cut while it is copied again": {tree{old: "data", kept + ".tmp": "da"}, tree{kept: "data"}},
		"a power cut while it is erased": {tree{"boot/restore.db.erasing": "\x00\x00ta", private: "data"},
			tree{private: "data"}},
		"two snapshots": {tree{"boot/restore.db": "data", "boot/restore.db.gz": "other"},
			tree{private: "other", kept: "data"}},
		"a link to the owner's backup": {tree{"boot/restore.db": "-> mnt/lab.db", "mnt/lab.db": "data"},
			tree{private: "data", "mnt/lab.db": "data"}},
		"other files": {tree{"boot/restore.db.old": "data", "boot/muster.yaml.imported": "x"},
			tree{"boot/restore.db.old": "data", "boot/muster.yaml.imported": "x"}},
	} {
		t.Run(name, func(t *testing.T) {
			root := t.TempDir()
			config := filepath.Join(root, "etc")
			c.before.plant(t, root)
			for range 2 { // two starts of the agent
				if _, err := RestoreFromBoot(config, root); err != nil {
					t.Fatal(err)
				}
				if _, err := EraseImported(config, root); err != nil {
					t.Fatal(err)
				}
			}
			if got := regularFiles(t, root); !maps.Equal(got, c.after) {
				t.Errorf("the files are %q, want %q", got, c.after)
			}
		})
	}
}

func TestEraseImportedKeepsTheLastCopy(t *testing.T) {
	mustKeep := func(t *testing.T, config, root, why string) {
		t.Helper()
		tree{"boot/restore.db.imported": "data"}.plant(t, root)
		erased, err := EraseImported(config, root)
		if len(erased) > 0 || err == nil || !strings.Contains(err.Error(), why) {
			t.Errorf("erased %v, %v", erased, err)
		}
		if got := regularFiles(t, root); got["boot/restore.db.imported"] != "data" {
			t.Errorf("the files are %q", got)
		}
	}
	t.Run("no copy can be written", func(t *testing.T) {
		root := t.TempDir()
		tree{"etc": "not a directory"}.plant(t, root)
		mustKeep(t, filepath.Join(root, "etc/muster"), root, "not a directory")
	})
	t.Run("the copy is in memory", func(t *testing.T) {
		root := t.TempDir()
		config, err := os.MkdirTemp("/dev/shm", "muster-test-")
		if err != nil {
			t.Skip(err)
		}
		defer os.RemoveAll(config)
		if statedir.InMemory(root) != "" {
			t.Skip("the temporary directory is in memory too")
		}
		tree{"restore.db": "data"}.plant(t, config)
		mustKeep(t, config, root, "in memory")
	})
}
