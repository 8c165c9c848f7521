package rotation

import (
	"slices"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// keyring distinguishes the fleet's boards from an impostor who knows the fleet's secret. After an expulsion, a board
// gets the next secret only if it signs its request with the key that the board which took the request has on record.
type keyring struct {
	statedir.Keys
	askAt     map[string]time.Time // when to ask each board for its key next
	writtenAt time.Time
	unwritten bool   // keys.json is out of date
	lastError string // why keys.json cannot be read or written, or ""
	// impersonated lists the boards in whose name the next secret was requested with a wrong key.
	impersonated []string
}

// writeDelay is the minimum time between writes of keys.json, and between attempts to read it.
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

// followers returns the keys of the boards that get the next secret after an expulsion, or why the expulsion is
// refused.
func (k *keyring) followers(b Board, expelled []string) (only map[string][]byte, refusal problem.Problem) {
	if refusal = bootstrap.SecretRefusal(*b.State, bootstrap.RequestExpel, expelled); refusal.ID != "" {
		return nil, refusal
	}
	follow, _ := bootstrap.Followers(*b.State, expelled)
	return k.keysOf(b, follow)
}

// keysOf returns the keys of the given boards and of this one, by ID. It refuses if one of them is unknown.
func (k *keyring) keysOf(b Board, boards []string) (keys map[string][]byte, refusal problem.Problem) {
	keys = map[string][]byte{b.ID: k.Public()}
	for _, p := range b.State.Peers {
		if !slices.Contains(boards, p.ID) {
			continue
		}
		if keys[p.ID] = k.Met[p.ID].Key; keys[p.ID] == nil {
			return nil, problem.ExpelRefused.Found(p.Name + " has not yet sent its public key, which is needed to " +
				"give it the new secret").
				Because(problem.ExpelKeyUnknown.Remedy())
		}
	}
	return keys, refusal
}

// verify reports whether text was signed with a board's key, and updates the list of impersonated boards.
func (k *keyring) verify(log zerolog.Logger, board string, key []byte, text string, signature []byte) bool {
	if statedir.Signed(key, text, signature) {
		k.impersonated = slices.DeleteFunc(slices.Clone(k.impersonated), func(b string) bool { return b == board })
		return true
	}
	if !slices.Contains(k.impersonated, board) {
		k.impersonated = append(slices.Clone(k.impersonated), board)
		if key == nil {
			log.Info().Str("board", board).Msg("refused to send the new secret to a board that the expulsion locks out")
			return false
		}
		log.Warn().Str("board", board).Msg("refused a request for the new secret, because its signature does not " +
			"match the board named in it. That board's disk may have been replaced, or someone with the old secret " +
			"may be impersonating it. Run `agent status` to see whether the secret rotation is waiting for that board")
	}
	return false
}
