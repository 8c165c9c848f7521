package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/agent/wholefile"
	"muster/bootstrap"
)

// Given is data of a member that was set up by hand. `agent adopt` brings it into the state directory as givenDir; the
// next agent takes it for its own.
type Given struct {
	Cluster string `json:"cluster"` // its ID, hex
	From    string `json:"from"`    // the data directory that it was
}

const (
	givenDir  = "etcd.given"
	givenFile = "given.json"
)

// Handover is how given data comes from whoever adopts a member to the next agent.
type Handover struct{ dir *Dir }

// Handover returns that of this state directory.
func (d *Dir) Handover() Handover { return Handover{d} }

// Give moves the data directory of a stopped member here, with the log if that lies elsewhere. prepare is called
// before, when both are in one place. If that fails everything is where it was. Called again after a power cut with the
// same arguments it finishes. The state directory must hold no data.
//
// Deprecated: Give moves the only copy of the data. Use [Handover.Receive].
func (h Handover) Give(g Given, log string, prepare func(dir string) error) error {
	err := h.give(g, log, prepare)
	if err == nil {
		err = h.dir.chown(givenDir, givenFile, lockFile)
	}
	if err != nil {
		err = fmt.Errorf("take over the data in %s: %w", g.From, err)
	}
	return err
}

// HoldsData reports whether there is data of a member here.
func (d *Dir) HoldsData() (bool, error) { return holdsData(d.Path("etcd")) }

func (h Handover) give(g Given, log string, prepare func(dir string) error) error {
	if data, err := h.dir.HoldsData(); err != nil || data {
		return errors.Join(errors.New("this board has data of its own"), err)
	}
	if was, there, err := h.Given(); err != nil {
		return err
	} else if there && was.From != g.From {
		return fmt.Errorf("the data of %s waits here to be taken", was.From)
	} else if there {
		return nil
	}
	// Written first: from the rename on, only this file tells what the data is.
	if err := h.dir.write(givenFile, g); err != nil {
		return err
	}
	own := filepath.Join(g.From, "member", "wal")
	apart := log != "" && log != own && wholefile.Exists(log)
	if apart {
		if err := move(log, own); err != nil {
			return err
		}
	}
	if err := prepare(g.From); err != nil {
		if apart {
			err = errors.Join(err, move(own, log))
		}
		return err
	}
	return move(g.From, h.dir.Path(givenDir))
}

// chown gives files to the user who has the state directory: the service's, which is not the one who adopts.
func (d *Dir) chown(names ...string) error {
	var owner unix.Stat_t
	err := unix.Stat(d.path, &owner)
	for _, name := range names {
		err = errors.Join(err, filepath.WalkDir(d.Path(name), func(path string, _ fs.DirEntry, err error) error {
			return errors.Join(err, os.Lchown(path, int(owner.Uid), int(owner.Gid)))
		}))
	}
	return err
}

// move renames a directory, or copies it to another file system. It is whole in one of the two places at any moment.
func move(from, to string) error {
	err := os.Rename(from, to)
	if !errors.Is(err, unix.EXDEV) {
		return errors.Join(err, wholefile.SyncDir(filepath.Dir(to)))
	}
	part := to + ".part"
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	if err := errors.Join(copyPrivate(part, from), syncAll(part)); err != nil {
		return errors.Join(err, os.RemoveAll(part))
	}
	if err := errors.Join(os.Rename(part, to), wholefile.SyncDir(filepath.Dir(to))); err != nil {
		return err
	}
	// The original is no use any more, and harm if it is started: its member has another disk now.
	return os.Rename(from, from+".adopted")
}

// copyPrivate copies a directory for its owner alone, and brings all files to the disk.
func copyPrivate(to, from string) error {
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		return err
	}
	return filepath.WalkDir(to, func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if e.IsDir() {
			return os.Chmod(path, 0o700)
		}
		f, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(f.Chmod(0o600), f.Sync(), f.Close())
	})
}

// Given tells of data that waits to be taken; there is false if none does.
func (h Handover) Given() (g Given, there bool, err error) {
	if !wholefile.Exists(h.dir.Path(givenDir)) {
		return Given{}, false, nil
	}
	return g, true, h.dir.read(givenFile, &g)
}

// Accept puts given data that was signed in the place of the board's own.
func (h Handover) Accept() error {
	if data, err := holdsData(h.dir.Path("etcd")); err != nil || data {
		return errors.Join(errors.New("take the adopted data: other data is there"), err)
	}
	err := errors.Join(os.RemoveAll(h.dir.Path("etcd")), os.Rename(h.dir.Path(givenDir), h.dir.Path("etcd")),
		wholefile.SyncDir(h.dir.path), os.Remove(h.dir.Path(givenFile)))
	if err != nil {
		return fmt.Errorf("take the adopted data: %w", err)
	}
	return nil
}

// Sign says whose given data is: called before b is the board's record.
func (h Handover) Sign(b Record) error {
	return h.dir.write(filepath.Join(givenDir, "owner.json"), signatureOf(b))
}

// Signed reports whether given data is already that of this board and life.
func (h Handover) Signed(b Record) bool { return h.dir.signatureIn(givenDir, b) == bootstrap.MatchSame }
