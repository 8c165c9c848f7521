package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"muster/bootstrap"
	"muster/internal/wholefile"
)

// The new data directory is built as partialDir, which may be removed at any time. Once complete it becomes nextDir.
const (
	nextDir    = "etcd.next"
	partialDir = "etcd.part"
)

// Build creates a second data directory beside the present one, for a recovery. build receives a path that does not
// exist yet. next is the record that will own the new data. Leftovers of an earlier call are removed first.
func (d *Dir) Build(next Record, build func(path string) error) error {
	path := d.Path(partialDir)
	err := d.DropBuilt()
	if err == nil {
		err = build(path)
	}
	if err == nil {
		err = errors.Join(d.write(filepath.Join(partialDir, "owner.json"), signatureOf(next)), syncAll(path))
	}
	if err == nil {
		err = wholefile.Rename(path, d.Path(nextDir))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("cannot build the new data directory: %w", err), d.DropBuilt())
	}
	return nil
}

// DropBuilt removes the directory that Build created.
func (d *Dir) DropBuilt() error {
	return errors.Join(os.RemoveAll(d.Path(partialDir)), os.RemoveAll(d.Path(nextDir)))
}

// Exchange archives the present data as e and replaces it with the data that Build created for next. After a power cut,
// call Exchange again to finish.
func (d *Dir) Exchange(e Entry, next Record) error {
	if d.SignatureMatch(next) == bootstrap.MatchSame {
		return nil
	}
	if d.signatureIn(nextDir, next) != bootstrap.MatchSame {
		return errors.New("the data directory was not replaced, because the new one that was prepared for it is missing")
	}
	if !wholefile.Exists(d.Path("archive", e.Name)) {
		if err := d.Archive().Add(e); err != nil {
			return err
		}
	}
	if data, err := holdsData(d.Path("etcd")); err != nil || data {
		return errors.Join(errors.New("cannot move the new data into place: the data directory already contains "+
			"other data"), err)
	}
	err := errors.Join(os.RemoveAll(d.Path("etcd")), os.Rename(d.Path(nextDir), d.Path("etcd")),
		wholefile.SyncDir(d.path))
	if err != nil {
		return fmt.Errorf("cannot move the new data into place: %w", err)
	}
	return nil
}

// syncAll syncs dir and all directories below it.
func syncAll(dir string) error {
	return filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.IsDir() {
			return err
		}
		return wholefile.SyncDir(path)
	})
}
