// Package debstore distributes the Debian packages of the newest signed upgrade, so that the operator has to upload
// them to only one board.
//
// Each board stores the packages, downloads missing ones from other boards, and serves them in pieces over gossip's
// reliable channel. A file gets its final name only if it has the signed hash.
//
// The agent's loop calls Update, Has and Trouble, which never wait for the disk or the network.
package debstore

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"muster/agent/internal/peer"
	"muster/internal/durable"
	"muster/internal/signed"
)

// Plan is what the store should hold, and whom it can ask.
type Plan struct {
	Keep    []signed.Package // all packages of the signed upgrade; other files are removed
	Fetch   []signed.Package // those to get, the most urgent first
	Sources []string         // IDs of living boards that may have them
}

// Store is a board's packages. Its methods are safe for concurrent use.
type Store struct {
	dir     string
	router  *peer.Router
	changed func() // a package has arrived, or Trouble has changed
	timing  fetchTiming

	ctx     context.Context
	close   context.CancelFunc
	workers sync.WaitGroup
	busy    sync.Mutex // held by the fetcher, so that its successor waits

	mu      sync.Mutex
	plan    Plan
	stop    context.CancelFunc // of the fetcher; nil before the first Update
	good    map[string]bool    // by file name: it was checked in this run
	trouble error
}

// Open returns the store in a directory, which is made with the first package.
func Open(dir string, router *peer.Router, changed func()) *Store {
	s := &Store{dir: dir, router: router, changed: changed, timing: usualTiming, good: map[string]bool{}}
	s.ctx, s.close = context.WithCancel(context.Background())
	router.Serve(pieces, s.serve)
	return s
}

// Close ends all transfers.
func (s *Store) Close() {
	s.close()
	s.workers.Wait()
}

// Update sets the plan. If its packages have changed, the store prunes and fetches in the background.
func (s *Store) Update(p Plan) {
	s.mu.Lock()
	defer s.mu.Unlock()
	before := s.plan
	if s.plan = p; s.stop != nil && slices.Equal(p.Keep, before.Keep) && slices.Equal(p.Fetch, before.Fetch) {
		return
	}
	prune := s.stop == nil || !slices.Equal(p.Keep, before.Keep)
	if s.stop != nil {
		s.stop()
	}
	ctx, stop := context.WithCancel(s.ctx)
	s.stop, s.trouble = stop, nil
	s.workers.Go(func() {
		s.busy.Lock()
		defer s.busy.Unlock()
		if prune {
			s.Prune()
		}
		for _, wanted := range p.Fetch {
			s.fetch(ctx, wanted)
		}
	})
}

// Prune removes all files but the plan's packages. A file that cannot be removed only costs room.
func (s *Store) Prune() {
	entries, _ := os.ReadDir(s.dir)
	for _, e := range entries {
		s.mu.Lock()
		keep := slices.ContainsFunc(s.plan.Keep, func(p signed.Package) bool { return p.StoredName() == e.Name() })
		if !keep {
			delete(s.good, e.Name())
		}
		s.mu.Unlock()
		if !keep {
			_ = os.Remove(filepath.Join(s.dir, e.Name()))
		}
	}
}

// Has reports whether a package is known to be here, and whole.
func (s *Store) Has(p signed.Package) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.good[p.StoredName()]
}

// Trouble says why fetching makes no progress; nil if it does, or has only just stopped.
func (s *Store) Trouble() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.trouble
}

func (s *Store) setTrouble(why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if fmt.Sprint(s.trouble) != fmt.Sprint(why) {
		s.trouble = why
		s.changed()
	}
}

func (s *Store) path(p signed.Package) string { return filepath.Join(s.dir, p.StoredName()) }

func (s *Store) markGood(p signed.Package) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.good[p.StoredName()] = true
	s.changed()
}

// check is Has, but reads a file of an earlier run. It removes one that the card has damaged.
func (s *Store) check(p signed.Package) bool {
	if s.Has(p) {
		return true
	}
	f, err := os.Open(s.path(p))
	if err != nil {
		return false
	}
	defer f.Close()
	if err := p.Copy(io.Discard, f); err != nil {
		_ = os.Remove(s.path(p))
		return false
	}
	s.markGood(p)
	return true
}

// Put stores a package. The error wraps signed.ErrMismatch if r holds anything else.
func (s *Store) Put(p signed.Package, r io.Reader) error {
	if err := durable.MkdirAll(s.dir, 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(s.dir, "*.part")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	if err := p.Copy(f, r); err != nil {
		return err
	}
	if err := durable.Place(f.Name(), s.path(p)); err != nil {
		return err
	}
	s.markGood(p)
	return nil
}
