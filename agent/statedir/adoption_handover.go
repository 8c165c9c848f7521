package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/internal/durable"
	"muster/internal/wholefile"
)

// Given describes the data of an adopted member. `agent adopt` puts the data into givenDir, and the next agent accepts
// it as its own.
type Given struct {
	Cluster string `json:"cluster"` // cluster ID, hex
	From    string `json:"from"`    // the original data directory
}

const (
	givenDir  = "etcd.given"
	givenFile = "given.json"
)

// Handover passes an adopted member's data from `agent adopt` to the next agent.
type Handover struct{ dir *Dir }

// Handover returns the Handover of this state directory.
func (d *Dir) Handover() Handover { return Handover{d} }

// HoldsData reports whether the state directory holds a member's data.
func (d *Dir) HoldsData() (bool, error) { return holdsData(d.Path("etcd")) }

// chown gives files to the owner of the state directory. That is the service's account, not the user who adopts.
func (d *Dir) chown(names ...string) error {
	var owner unix.Stat_t
	err := unix.Stat(d.path, &owner)
	for _, name := range names {
		err = errors.Join(err, filepath.WalkDir(d.Path(name), func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Lchown(path, int(owner.Uid), int(owner.Gid)))
		}))
	}
	return errors.Join(err, durable.FileSystems(d.path))
}

// partSuffix ends the name of a copy that nothing may start yet.
const partSuffix = ".part"

// copyAnew is copyPrivate in the place of an earlier attempt. It leaves nothing if it fails.
func copyAnew(to, from string) error {
	if err := os.RemoveAll(to); err != nil {
		return err
	}
	if err := copyPrivate(to, from); err != nil {
		return errors.Join(err, os.RemoveAll(to))
	}
	return wholefile.SyncDir(filepath.Dir(to))
}

// copyPrivate copies a directory with owner-only permissions and syncs all files.
func copyPrivate(to, from string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		mode := os.FileMode(0o600)
		if e.IsDir() {
			mode = 0o700
		}
		return errors.Join(os.Chmod(path, mode), durable.Sync(path))
	})
}

// Given describes the adopted data that waits to be accepted. there is false if none waits.
func (h Handover) Given() (g Given, there bool, err error) {
	if !wholefile.Exists(h.dir.Path(givenDir)) {
		return Given{}, false, nil
	}
	return g, true, h.dir.read(givenFile, &g)
}

// Accept makes the adopted data this board's data directory. Call Sign first.
func (h Handover) Accept() error {
	if data, err := holdsData(h.dir.Path("etcd")); err != nil || data {
		return errors.Join(errors.New("cannot move the adopted data into place: the data directory already contains "+
			"other data"), err)
	}
	err := errors.Join(os.RemoveAll(h.dir.Path("etcd")), os.Rename(h.dir.Path(givenDir), h.dir.Path("etcd")),
		wholefile.SyncDir(h.dir.path), os.Remove(h.dir.Path(givenFile)))
	if err != nil {
		return fmt.Errorf("cannot move the adopted data into place: %w", err)
	}
	return nil
}

// Sign marks the adopted data as owned by b. Call it before b becomes the board's record.
func (h Handover) Sign(b Record) error {
	return h.dir.write(filepath.Join(givenDir, "owner.json"), signatureOf(b))
}

// Signed reports whether the adopted data is already marked as owned by this board and life.
func (h Handover) Signed(b Record) bool { return h.dir.signatureIn(givenDir, b) == bootstrap.MatchSame }
