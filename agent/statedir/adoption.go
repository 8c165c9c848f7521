package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"muster/bootstrap"
	"muster/internal/wholefile"
)

const (
	// adoptingFile exists while `agent adopt` has begun and no agent has taken the data. An agent that finds it without
	// given data must not run: it could found an empty cluster in the place of the one that is being adopted.
	adoptingFile = "adopting.json"
	// stagingDir is a copy that is being made or thrown away. No agent reads it.
	stagingDir = "etcd.staging"
)

type adoptingNote struct {
	Resume string `json:"resume"` // the command that finishes the adoption
}

// Adopting reports whether an adoption is unfinished in the state directory at path; true unless that is known not to
// be so. resume is the command that finishes it. It needs no lock.
func Adopting(path string) (resume string, unfinished bool) {
	d := &Dir{path: path}
	note := adoptingNote{Resume: "agent adopt --profile FILE"}
	err := d.read(adoptingFile, &note)
	return note.Resume, !errors.Is(err, fs.ErrNotExist)
}

// MemberData returns the directory that holds a member's data, given or taken, in the state directory at path; "" if
// there is none. It needs no lock.
func MemberData(path string) (string, error) {
	d := &Dir{path: path}
	if wholefile.Exists(d.Path(givenDir)) {
		return d.Path(givenDir), nil
	}
	if data, err := d.HoldsData(); err != nil || !data {
		return "", err
	}
	return d.Path("etcd"), nil
}

// Begin keeps every agent from running until data is given or End is called. resume is the command that finishes the
// adoption.
func (h Handover) Begin(resume string) error {
	return errors.Join(h.dir.write(adoptingFile, adoptingNote{Resume: resume}), h.dir.chown(adoptingFile, lockFile))
}

// End lets an agent run again.
func (h Handover) End() error {
	if err := os.Remove(h.dir.Path(adoptingFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return wholefile.SyncDir(h.dir.path)
}

// Receive lets fill make a data directory, and gives that to the next agent in one rename. After a failure or a power
// cut it starts over. It does nothing more once there is data.
func (h Handover) Receive(g Given, fill func(dir string) error) error {
	switch at, err := MemberData(h.dir.path); {
	case err != nil || at == h.dir.Path(givenDir):
		return err
	case at != "":
		return h.End()
	}
	staging := h.dir.Path(stagingDir)
	if err := os.RemoveAll(staging); err != nil {
		return err
	}
	err := fill(staging)
	if err == nil {
		err = h.dir.write(givenFile, g)
	}
	if err == nil {
		err = errors.Join(h.dir.chown(stagingDir, givenFile, lockFile), syncAll(staging))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(staging))
	}
	return wholefile.Rename(staging, h.dir.Path(givenDir))
}

// Withdraw throws away the copy that Receive made, even if an agent has taken it. The caller has called Begin, and has
// proven that the original holds all that the copy does. With stay the board remains in its fleet as one that has left;
// otherwise it belongs to none afterwards. It can be repeated.
func (h Handover) Withdraw(stay bool) error {
	d, staging := h.dir, h.dir.Path(stagingDir)
	at, err := MemberData(d.path)
	if err == nil && at != "" {
		if err = os.RemoveAll(staging); err == nil {
			err = wholefile.Rename(at, staging)
		}
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(staging), os.RemoveAll(d.Path(givenFile)))
	}
	if err == nil {
		err = h.endLife(stay)
	}
	if err != nil {
		return fmt.Errorf("cannot remove the copy of the data from %s: %w", d.path, err)
	}
	return nil
}

func (h Handover) endLife(stay bool) error {
	d := h.dir
	b, err := d.Identity()
	if errors.Is(err, fs.ErrNotExist) {
		// No agent has stored an identity here, so there is no incarnation to end.
		return nil
	}
	if err != nil {
		return err
	}
	if b.Fleet == nil {
		// The board has never belonged to a fleet, or an earlier call has already taken it out.
		return nil
	}
	if stay && b.Intent.Do == bootstrap.IntentLeft {
		// The board is already recorded as one that has left.
		return nil
	}
	next := b
	next.Record = next.BeginLife(NewLife(), stay)
	if !stay {
		next.Fleet = nil
		for _, name := range []string{foundingFile, memberHostsFileName, profileFile, "pki"} {
			if err := os.RemoveAll(d.Path(name)); err != nil {
				return err
			}
		}
	}
	return errors.Join(d.Keep(&b, next), d.chown(boardFile))
}

// FreeSpace is how many bytes the service may still write to the file system of path, or of its nearest parent that
// exists.
func FreeSpace(path string) (int64, error) {
	var stat unix.Statfs_t
	err := unix.Statfs(path, &stat)
	if parent := filepath.Dir(path); errors.Is(err, fs.ErrNotExist) && parent != path {
		return FreeSpace(parent)
	}
	if err != nil {
		return 0, fmt.Errorf("cannot read the free space in %s: %w", path, err)
	}
	return int64(stat.Bavail) * int64(stat.Bsize), nil
}
