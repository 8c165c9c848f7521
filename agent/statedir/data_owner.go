package statedir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"muster/agent/hardware"
	"muster/bootstrap"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// signature is owner.json inside the data directory: who made it.
type signature struct {
	Board        string                 `json:"board"`
	Life         string                 `json:"life"`
	Fingerprints []hardware.Fingerprint `json:"fingerprints"`
}

// SignatureMatch compares owner.json of the data directory with this board and
// life. What cannot be read stays unknown.
func (d *Dir) SignatureMatch(b Record) bootstrap.Match { return d.signatureIn("etcd", b) }

// SignedInOtherLife reports whether owner.json of the data directory names this board, but not its present life.
func (d *Dir) SignedInOtherLife(b Record) bool {
	var o signature
	return d.read(filepath.Join("etcd", "owner.json"), &o) == nil && o.Board == b.ID && o.Life != b.Life
}

func (d *Dir) signatureIn(dir string, b Record) bootstrap.Match {
	var o signature
	switch err := d.read(filepath.Join(dir, "owner.json"), &o); {
	case err != nil:
		return bootstrap.MatchUnknown
	case o.Board == b.ID && o.Life == b.Life:
		return bootstrap.MatchSame
	}
	return bootstrap.MatchOther
}

// SignData makes the data directory and signs it, before etcd writes into it.
func (d *Dir) SignData(b Record) error {
	// Synced before etcd writes a log in it: a power cut must not take away the
	// directory of a member that has voted.
	if err := errors.Join(os.MkdirAll(d.Path("etcd"), 0o700), wholefile.SyncDir(d.path)); err != nil {
		return fmt.Errorf("cannot create the etcd data directory: %w", err)
	}
	return d.write(filepath.Join("etcd", "owner.json"), signatureOf(b))
}

func signatureOf(b Record) signature {
	return signature{Board: b.ID, Life: b.Life, Fingerprints: b.Fingerprints}
}

// maxUnfinished bounds the unfinished starts that are archived in a row: one that is cut off each time would fill the
// card.
const maxUnfinished = 5

// ClearUnfinished archives what is left of a start that never got as far as a log. It holds nobody's data, but what it
// is was only concluded.
func (d *Dir) ClearUnfinished(b Record) (string, error) {
	list, err := d.Archive().list()
	if err != nil {
		return "", err
	}
	n := 0
	for _, e := range list {
		switch {
		case strings.Contains(e.Name(), "-unborn-"):
			n++
		case number(e.Name()) > 0:
			n = 0 // a member's data, so a start has succeeded since
		}
	}
	if n >= maxUnfinished {
		return "", problem.FirstStartsFail.Remedy().For(fmt.Errorf("etcd's first start has already been interrupted "+
			"%d times, and the incomplete data directories are in %s", n, d.Path("archive")))
	}
	name, err := d.Archive().NextName("unborn", b.Life)
	if err != nil {
		return "", err
	}
	return name, d.Archive().Add(Entry{Name: name,
		Reason: Reason{Row: "unborn", Why: "etcd's first start was interrupted before it had written a raft log", Board: b.ID,
			Life: b.Life}})
}

// BesideData names the files directly in the data directory that are not etcd's.
func BesideData() []string {
	return []string{"owner.json", "owner.json.tmp", "reason.json", "reason.json.tmp"}
}

// holdsData says whether any file in dir is etcd's. What cannot be read is an
// error, and so is a link in its place: renaming that would not move the data.
func holdsData(dir string) (found bool, err error) {
	err = filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case path == dir && errors.Is(err, fs.ErrNotExist):
			return nil
		case err != nil || e.IsDir():
			return err
		case path == dir:
			return &fs.PathError{Op: "read", Path: dir, Err: unix.ENOTDIR}
		case filepath.Dir(path) == dir && slices.Contains(BesideData(), e.Name()):
			return nil
		}
		found = true
		return fs.SkipAll
	})
	return found, err
}
