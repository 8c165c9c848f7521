package rotation

import (
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
)

// keyring tells the boards of the fleet from somebody who has its secret and speaks in their names. When a board is
// expelled, the next secret is given to those alone that ask with the keys which the board with the order knows.
type keyring struct {
	statedir.Keys
	askAt     map[string]time.Time // when a board is asked for its key next
	writtenAt time.Time
	unwritten bool   // keys.json lacks what was learned since
	lastError string // why the file cannot be read or written, or ""
	// impersonated are the boards in whose names somebody has asked for the next secret with another key.
	impersonated []string
}

// writeDelay is how long a key that was shown may wait to be written down.
const writeDelay = 15 * time.Second

// open reads keys.json for the ID under which this board gossips.
func (k *keyring) open(dir *statedir.Dir, b Board) error {
	if k.Board == b.ID || k.lastError != "" && b.State.Now.Sub(k.writtenAt) < writeDelay {
		return nil
	}
	k.writtenAt = b.State.Now
	stored, err := dir.Keys(b.ID)
	if err == nil {
		*k = keyring{Keys: stored, askAt: map[string]time.Time{}}
	}
	return err
}

func (k *keyring) write(dir *statedir.Dir, b Board) error {
	if !k.unwritten || b.State.Now.Sub(k.writtenAt) < writeDelay {
		return nil
	}
	k.writtenAt = b.State.Now
	err := dir.KeepKeys(k.Keys)
	k.unwritten = err != nil
	return err
}

// followers are the boards that get the next secret if some are expelled, with their keys. The refusal says why that
// cannot be now, or is "".
func (k *keyring) followers(b Board, expelled []string) (only map[string][]byte, refusal string) {
	if refusal = bootstrap.ExpelRefusal(*b.State, expelled); refusal != "" {
		return nil, refusal
	}
	follow, _ := bootstrap.Followers(*b.State, expelled)
	return k.keysOf(b, follow)
}

// keysOf are the keys of boards, by their IDs. The refusal names one that has not shown its own.
func (k *keyring) keysOf(b Board, boards []string) (keys map[string][]byte, refusal string) {
	keys = map[string][]byte{b.ID: k.Public()}
	for _, p := range b.State.Peers {
		if !slices.Contains(boards, p.ID) {
			continue
		}
		if keys[p.ID] = k.Met[p.ID].Key; keys[p.ID] == nil {
			return nil, fmt.Sprintf("%s has not shown its key yet; give the order again in a minute", p.Name)
		}
	}
	return keys, ""
}

// verify reports whether a board that may have the next secret has signed a text, and notes in whose names somebody
// else did.
func (k *keyring) verify(log zerolog.Logger, board string, key []byte, text string, signature []byte) bool {
	if statedir.Signed(key, text, signature) {
		k.impersonated = slices.DeleteFunc(slices.Clone(k.impersonated), func(b string) bool { return b == board })
		return true
	}
	if !slices.Contains(k.impersonated, board) {
		k.impersonated = append(slices.Clone(k.impersonated), board)
		log.Warn().Str("board", board).Msg("somebody asks for the next secret in the name of this board, without " +
			"its key, and does not get it")
	}
	return false
}
