package upgrade

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"muster/internal/debfile"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/regular"
	"muster/internal/rollout"
	"muster/internal/wholefile"
)

// Dir is root's directory for upgrades. The agent can neither list nor write it. orders/ belongs to package follower.
//
//	muster_VERSION.deb  the package of the running version, of the one before, and of the one that is tried
//	note.json           the Note of the upgrade in progress
//	last.json           the Note of the upgrade before
//	hold                empty; there while dpkg may have ended the owner's `apt-mark hold`
//	guard               the old program, during an upgrade
//	probation           the same, until the end of the probation
//	probation.json      the rollout.Probation of the last version that has passed
//	command.lock        held by `agent upgrade`
//	guard.lock          held by the guard, and by the command while it sets the guard up
type Dir string

// DefaultDir is the directory on a board. The package's postrm names it too.
const DefaultDir Dir = "/var/lib/muster-upgrade"

func (d Dir) path(name string) string { return filepath.Join(string(d), name) }

// Package returns the path of root's copy of a version.
func (d Dir) Package(version string) string { return d.path(debfile.Name + "_" + version + ".deb") }

// Lock creates the directory, and keeps a second command out until unlock.
func (d Dir) Lock() (unlock func(), err error) {
	if err := durable.MkdirAll(string(d), 0o700); err != nil {
		return nil, err
	}
	unlock, err = d.flock("command.lock", syscall.LOCK_EX|syscall.LOCK_NB)
	if errors.Is(err, syscall.EWOULDBLOCK) {
		return nil, refuse(problem.UpgradeTwice.Remedy(), "another `agent upgrade` is already running on this board")
	}
	return unlock, err
}

func (d Dir) lockGuard() (unlock func(), err error) { return d.flock("guard.lock", syscall.LOCK_EX) }

func (d Dir) flock(name string, how int) (unlock func(), err error) {
	f, err := os.OpenFile(d.path(name), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(f.Fd()), how); err != nil {
		f.Close()
		return nil, fmt.Errorf("cannot lock %s: %w", f.Name(), err)
	}
	return func() { f.Close() }, nil
}

// Note returns the upgrade in progress. Without one the error wraps fs.ErrNotExist.
func (d Dir) Note() (n Note, err error) {
	err = wholefile.ReadSealed(d.path("note.json"), &n)
	return n, err
}

// Outcome waits until the guard has tidied up, and returns the note that it has closed.
func (d Dir) Outcome() (n Note, err error) {
	unlock, err := d.lockGuard()
	if err != nil {
		return n, err
	}
	defer unlock()
	return d.last()
}

func (d Dir) last() (n Note, err error) {
	err = wholefile.ReadSealed(d.path("last.json"), &n)
	return n, err
}

func (d Dir) writeNote(n Note) error {
	return wholefile.WriteSealed(wholefile.Private(), d.path("note.json"), n)
}

// closeNote removes the packages that are no longer needed, and then the note.
func (d Dir) closeNote(n Note) error {
	if c := n.Attempt.Change; n.Step == Passed || n.Step == Halted {
		d.prune(c)
	} else {
		d.Discard(c)
	}
	return wholefile.Rename(d.path("note.json"), d.path("last.json"))
}

// prune removes the packages of all other versions. One that stays only takes room, so errors are ignored.
func (d Dir) prune(c rollout.Change) {
	all, _ := filepath.Glob(d.Package("*"))
	for _, path := range all {
		if path != d.Package(c.From) && path != d.Package(c.To) {
			_ = os.Remove(path)
		}
	}
}

// Discard removes the package of a change that was not made. An older one stays: it may be the owner's only copy.
func (d Dir) Discard(c rollout.Change) {
	if order, _ := debfile.Compare(c.To, c.From); order > 0 {
		_ = os.Remove(d.Package(c.To))
	}
}

// Keep makes root's copy of a package, and checks that copy: the owner's file may change or vanish meanwhile.
func (d Dir) Keep(ctx context.Context, file string, want debfile.Package) error {
	return d.copyIn(file, d.Package(want.Version), 0o600, func(copied string) error {
		if got, err := debfile.Open(copied); err != nil || got != want {
			return refuse(problem.PackageIncomplete.Remedy(), "%s changed while it was being copied", file)
		}
		// Reading all files of a package checks the sums of their compression.
		if err := run(ctx, nil, "dpkg-deb", "--fsys-tarfile", copied); err != nil && ctx.Err() == nil {
			return refuse(debfile.Hint(debfile.ErrDamaged), "%s %v: %v", file, debfile.ErrDamaged, err)
		}
		return ctx.Err()
	})
}

// copyIn copies a file whole to path, if check accepts the copy.
func (d Dir) copyIn(file, path string, mode os.FileMode, check func(copied string) error) error {
	in, err := regular.Open(file)
	if err != nil {
		return err
	}
	defer in.Close()
	part := d.path("copy.tmp")
	_ = os.Remove(part) // left by a power cut
	defer os.Remove(part)
	err = durable.Create(part, mode, func(out *os.File) error {
		_, err := io.Copy(out, in)
		return errors.Join(err, out.Chmod(mode))
	})
	if err != nil {
		return fmt.Errorf("cannot copy %s to %s: %w", file, d, err)
	}
	if err := check(part); err != nil {
		return err
	}
	return durable.Rename(part, path)
}
