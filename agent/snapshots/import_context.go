package snapshots

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"muster/internal/wholefile"
)

// contextSuffix ends the name of the file that has an imported snapshot's [ImportContext].
const contextSuffix = ".context"

// ImportContext is stored beside an imported snapshot, so that a recovery can be described without unpacking the
// snapshot, and can continue after a power cut. It is not part of [control.Snapshot], which every user of the board can
// read, because the settings may contain a token.
type ImportContext struct {
	Manifest Manifest `json:"manifest"`        // of the snapshot
	Laptop   History  `json:"laptop,omitzero"` // of the fleet, as the laptop that sent the snapshot has seen it
}

// ImportContext returns the zero value for a snapshot that was taken on this board, or has no .context file.
func (s *Store) ImportContext(name string) (c ImportContext, err error) {
	// A version that does not remove these files may have given the name to a snapshot of its own.
	if known, err := s.find(name); err != nil || known.Cluster != "" {
		return c, err
	}
	err = wholefile.ReadSealed(filepath.Join(s.dir, name+contextSuffix), &c)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("cannot read the metadata of snapshot %s: %w", name, err)
	}
	return c, nil
}

// AddLaptopHistory stores a laptop's history with a snapshot, and returns the resulting context.
func (s *Store) AddLaptopHistory(ctx context.Context, name string, seen History) (ImportContext, error) {
	if err := s.lock(ctx); err != nil {
		return ImportContext{}, err
	}
	defer s.unlock()
	c, err := s.ImportContext(name)
	if err != nil {
		return c, err
	}
	c.Laptop = c.Laptop.Merge(seen)
	return c, s.writeContext(name, c)
}

func (s *Store) writeContext(name string, c ImportContext) error {
	return wholefile.WriteSealed(wholefile.Private(), filepath.Join(s.dir, name+contextSuffix), c)
}
