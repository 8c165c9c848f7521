package statedir

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"time"

	"muster/internal/wholefile"
)

// Keys is keys.json: the key with which this board signs, and those of the boards that it has met. Whoever has the
// secret of a fleet can speak in any board's name; by its key a board is told from a thief who does.
type Keys struct {
	Board string `json:"board"` // for which the key was drawn: a copied card draws its own
	Seed  []byte `json:"seed"`  // of an Ed25519 key (RFC 8032), 32 bytes
	// Met are the boards that have shown a key, by their IDs.
	Met map[string]Met `json:"met,omitempty"`
}

// Met is the key of a board.
type Met struct {
	Life string `json:"life"` // in which it was shown last
	Key  []byte `json:"key"`
	// Changed is when the board showed this key instead of another one, by this board's clock; zero: it is the first
	// one.
	Changed time.Time `json:"changed,omitzero"`
}

// metMost is the number of keys from which only those of the boards that stay are kept. Anybody with the secret can make
// boards up, and a fleet has 500 at most.
const metMost = 1000

const keysFile = "keys.json"

// Keys reads keys.json. It starts a new file for a board that has none of its own, and where it is damaged.
func (d *Dir) Keys(board string) (Keys, error) {
	var k Keys
	err := d.read(keysFile, &k)
	if err == nil && k.Board == board && len(k.Seed) == ed25519.SeedSize {
		return k, nil
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, wholefile.ErrDamaged) {
		return Keys{}, err
	}
	k = Keys{Board: board, Seed: make([]byte, ed25519.SeedSize)}
	rand.Read(k.Seed) // never fails (Go 1.24)
	if err := d.KeepKeys(k); err != nil {
		return Keys{}, err
	}
	return k, nil
}

// KeepKeys writes keys.json.
func (d *Dir) KeepKeys(k Keys) error { return d.write(keysFile, k) }

// Public is the key by which others check what this board signs.
func (k Keys) Public() []byte { return ed25519.NewKeyFromSeed(k.Seed).Public().(ed25519.PublicKey) }

// Sign signs a text.
func (k Keys) Sign(text string) []byte {
	return ed25519.Sign(ed25519.NewKeyFromSeed(k.Seed), []byte(text))
}

// Signed reports whether a text was signed with a key.
func Signed(key []byte, text string, signature []byte) bool {
	return len(key) == ed25519.PublicKeySize && ed25519.Verify(key, []byte(text), signature)
}

// Meet takes the key that a board shows in one of its lives. It stays for that life: only with an emptied disk, and so
// with a new life, a board has another one. What is known of boards that stay is kept before all else.
func (k Keys) Meet(board, life string, key []byte, now time.Time, stays func(board string) bool) Keys {
	was, met := k.Met[board]
	if met && (was.Life == life || bytes.Equal(was.Key, key)) {
		key = was.Key
	}
	next := Met{Life: life, Key: key, Changed: was.Changed}
	if met && !bytes.Equal(was.Key, key) {
		next.Changed = now
	}
	all := maps.Clone(k.Met)
	if all == nil {
		all = map[string]Met{}
	}
	if len(all) >= metMost {
		maps.DeleteFunc(all, func(b string, _ Met) bool { return !stays(b) })
	}
	all[board] = next
	k.Met = all
	return k
}
