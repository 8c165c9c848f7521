package remote

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
)

const (
	// A thief can invent boards until the owner notices the loss, so keys of this age are preferred.
	settledAge = 24 * time.Hour
	// maxKeys limits the keys that are learned within settledAge, because any holder of the secret can invent boards. No
	// key is ever displaced, so a limit on all keys would keep out the fleet's later boards for good.
	maxKeys = 2000
)

// keyring has the first key that this machine has heard of for each board, by ID. A key is never replaced: a re-flashed
// board cannot be told from a thief who uses its ID.
type keyring map[string]met

type met struct {
	Key   []byte    `json:"key"` // nil: the board was expelled from here, and its key is the thief's
	Since time.Time `json:"since"`
	Names []string  `json:"names"` // also the former ones, because a thief can rename the board
}

// meet adds what is new in a directory.
func (k keyring) meet(d control.Directory, now time.Time) keyring {
	next := keyring{}
	maps.Copy(next, k)
	recent := 0
	for _, m := range k {
		if now.Sub(m.Since).Abs() < settledAge {
			recent++
		}
	}
	for _, b := range d.Boards {
		m, known := next[b.ID]
		if !known {
			if m = (met{Key: d.Keys[b.ID], Since: now}); len(m.Key) != ed25519.PublicKeySize || recent >= maxKeys {
				continue
			}
			recent++
		}
		if !slices.Contains(m.Names, b.Name) {
			m.Names = append(slices.Clone(m.Names), b.Name)
		}
		next[b.ID] = m
	}
	return next
}

// without voids the keys of some boards, by name or ID. Their entries stay, so that the keys are not learned again.
func (k keyring) without(boards []string) keyring {
	next := keyring{}
	for id, m := range k {
		if slices.ContainsFunc(boards, func(b string) bool { return b == id || slices.Contains(m.Names, b) }) {
			m.Key = nil
		}
		next[id] = m
	}
	return next
}

// oldest returns the settled keys; if there are none, those from before the command; else all.
func (k keyring) oldest(command time.Time) keyring {
	found := keyring{}
	for _, age := range []time.Duration{settledAge, 1, 0} {
		for id, m := range k {
			if m.Key != nil && (age == 0 || command.Sub(m.Since) >= age) {
				found[id] = m
			}
		}
		if len(found) > 0 {
			break
		}
	}
	return found
}

// Distrust prepares the expulsion of some boards, by name or ID. These have the secret and can answer under any ID, so
// from now on every connection must prove the known key of a board that stays. The Target is chosen anew.
func (f *Fleet) Distrust(ctx context.Context, boards []string) error {
	if _, err := f.Directory(ctx); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.trusted.Store(new(f.memory.Keys.without(boards).oldest(f.opened)))
	f.lost, f.target, f.home = boards, control.Whereabouts{}, ""
	err := f.locate(ctx)
	if none, ok := errors.AsType[*NotFoundError](err); ok {
		cache := append([]string{"the cache"}, f.files...)
		return problem.NoBoardProved.Refuses("cannot verify the identity of any board that stays in the fleet, so "+
			"nothing was sent: "+none.reasons(),
			cache[len(cache)-1]).Err()
	}
	return err
}

// distrust returns why the board that has completed a handshake with this certificate is not believed.
func (f *Fleet) distrust(at place, leaf *x509.Certificate) error {
	trusted := f.trusted.Load()
	if trusted == nil {
		return nil
	}
	switch m, known := (*trusted)[leaf.Subject.CommonName]; {
	case !known:
		return fmt.Errorf("%s is being expelled from the fleet, or this computer has not seen it before", at.Host)
	case !ed25519.PublicKey(m.Key).Equal(leaf.PublicKey):
		return fmt.Errorf("%s does not have the identity key of %s (it was re-flashed, or is impersonating that board)",
			at.Host,
			cmp.Or(m.Names...))
	}
	return nil
}

// TargetKnownSince returns when this machine learned the key of the Target, or zero if it did so in this command.
func (f *Fleet) TargetKnownSince() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	if since := f.memory.Keys[f.target.ID].Since; !since.Equal(f.opened) {
		return since
	}
	return time.Time{}
}
