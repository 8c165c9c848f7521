package snapshots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"muster/agent/control"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/wholefile"
)

// ErrNone says that there is no snapshot of that name.
var ErrNone = errors.New("there is no such snapshot")

func noSuch(name string) error {
	return problem.SnapshotNotKept.Remedy().For(fmt.Errorf("%w on this board: %q", ErrNone, name))
}

const (
	fact = ".json"  // ends the name of what is known of a snapshot
	data = ".db.gz" // ends the name of the snapshot itself
	part = ".part"  // ends the names of files that are not complete
)

// Store is the directory in which a board keeps snapshots. It is safe for concurrent use.
type Store struct {
	dir  string
	busy chan struct{} // holds one value while anything is taken, read or removed

	preview *preview // guarded by busy; nil: none
}

// NewStore returns the store in a directory, which need not exist.
func NewStore(dir string) *Store { return &Store{dir: dir, busy: make(chan struct{}, 1)} }

// lock waits until nobody else works in the store. A disk or a member that hangs may keep it for long.
func (s *Store) lock(ctx context.Context) error {
	select {
	case s.busy <- struct{}{}:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("stopped waiting while another snapshot is being taken or read on this board: %w. Try "+
			"again later", context.Cause(ctx))
	}
}

func (s *Store) unlock() { <-s.busy }

// begin locks a store that something is to be written to.
func (s *Store) begin(ctx context.Context) error {
	err := s.lock(ctx)
	if err != nil {
		return err
	}
	if err = s.prepare(); err != nil {
		s.unlock()
	}
	return err
}

func (s *Store) prepare() error {
	if err := errors.Join(durable.MkdirAll(s.dir, 0o700), s.clean()); err != nil {
		return fmt.Errorf("cannot prepare the directory for snapshots: %w", err)
	}
	return nil
}

// List returns all snapshots, newest first. Of one whose facts cannot be read only name and size are known.
func (s *Store) List() ([]control.Snapshot, error) {
	files, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot list snapshots: %w", err)
	}
	var list []control.Snapshot
	for _, f := range files {
		name, ok := strings.CutSuffix(f.Name(), data)
		if !ok || !f.Type().IsRegular() {
			continue
		}
		var known control.Snapshot
		if wholefile.ReadSealed(filepath.Join(s.dir, name+fact), &known) != nil {
			known = control.Snapshot{}
			if info, err := f.Info(); err == nil {
				known.Packed = info.Size()
			}
		}
		known.Name = name
		list = append(list, known)
	}
	slices.SortFunc(list, func(x, y control.Snapshot) int {
		return cmp.Or(cmp.Compare(number(y.Name), number(x.Name)), strings.Compare(y.Name, x.Name))
	})
	return list, nil
}

// number is what the name of a snapshot begins with: names count on, because a board without a clock may begin in 1970
// each time. Without one it is 0, older than all others.
func number(name string) uint64 {
	digits, _, _ := strings.Cut(name, "-")
	n, err := strconv.ParseUint(digits, 10, 32)
	if err != nil {
		return 0
	}
	return n
}

// keep gives a complete file its name. What is known of it comes first, so that no snapshot lacks that.
func (s *Store) keep(packed string, known control.Snapshot) error {
	path := filepath.Join(s.dir, known.Name)
	if err := wholefile.WriteSealed(wholefile.Private(), path+fact, known); err != nil {
		return err
	}
	return wholefile.Rename(packed, path+data)
}

// Remove removes a snapshot on request. The last verified one of a cluster stays: the error wraps control.ErrRefused.
func (s *Store) Remove(ctx context.Context, name string) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	list, err := s.List()
	if err != nil {
		return err
	}
	proven := map[string]int{}
	for _, k := range list {
		if k.Verified() {
			proven[k.Cluster]++
		}
	}
	for _, k := range list {
		if k.Name == name && k.Verified() && proven[k.Cluster] == 1 {
			return problem.LastSnapshot.Refuses(name + " is this board's only verified snapshot of cluster " +
				k.Cluster).Err()
		}
	}
	s.dropPreview()
	return s.remove(name)
}

func (s *Store) remove(name string) error {
	if name == "" || strings.ContainsAny(name, "/\x00") {
		return noSuch(name)
	}
	path := filepath.Join(s.dir, name)
	// The data first: without its facts nobody could tell what it is.
	if err := os.Remove(path + data); errors.Is(err, fs.ErrNotExist) {
		return noSuch(name)
	} else if err != nil {
		return fmt.Errorf("cannot remove snapshot: %w", err)
	}
	if err := errors.Join(removed(path+written), removed(path+contextSuffix), durable.Remove(path+fact)); err != nil {
		return fmt.Errorf("cannot remove snapshot: %w", err)
	}
	return nil
}

// Tidy removes what an agent that was killed has left, which can be as large as the cluster's data, and the files that
// it had borrowed.
func (s *Store) Tidy(ctx context.Context) error {
	if err := s.lock(ctx); err != nil {
		return err
	}
	defer s.unlock()
	return errors.Join(s.clean(), s.removeLent(func(control.Snapshot) bool { return true }))
}

// clean removes what an attempt that was cut off has left, and a preview.
func (s *Store) clean() error {
	s.dropPreview()
	left, err := filepath.Glob(filepath.Join(s.dir, "*"+part))
	for _, path := range left {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}
