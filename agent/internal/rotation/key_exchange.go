package rotation

import (
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
)

const (
	keyRetry        = 10 * time.Second // how long to wait for a board's key before asking again
	keyMaxDelay     = 40 * time.Second // the longest random delay of the first request in a large fleet
	largeFleetDelay = 10 * time.Minute // the longest that a board waits for a large fleet to settle
	keysPerPass     = 2                // requests per pass of the loop; each needs a connection
)

// keyMessage carries a board's public signing key.
type keyMessage struct {
	Meet      string `json:"meet"` // keyAsk, which requests the receiver's key, or keyAnswer
	Key       []byte `json:"signer"`
	Signature []byte `json:"signature"` // of keyText, made with Key
}

var keyMessages = peer.Kind[keyMessage]{Key: "meet"}

// Values of keyMessage.Meet.
const (
	keyAsk    = "ask"
	keyAnswer = "answer"
)

// keyText binds a key to one life of one board, so that an old message cannot be replayed.
func keyText(cluster, board, life string) string { return cluster + "/" + board + "/" + life }

// exchangeKeys requests the keys of living boards that have sent none in their current life. Errors are only logged: a
// board needs keys.json only to follow an expulsion.
func (r *Rotator) exchangeKeys(b Board) {
	k := &r.keys
	err := k.open(r.dir, b)
	if err == nil {
		r.askKeys(b)
		err = k.write(r.dir, b)
	}
	switch {
	case err == nil && !k.unwritten: // between two attempts there is no error either
		k.lastError = ""
	case err != nil && err.Error() != k.lastError:
		k.lastError = err.Error()
		r.log.Warn().Err(err).Msg("could not read or write keys.json (the keys that boards use to identify each " +
			"other), will retry. Check this board's disk")
	}
}

func (r *Rotator) askKeys(b Board) {
	k, asked := &r.keys, 0
	if largeFleetSettles(*b.State) {
		return
	}
	for _, p := range b.State.Peers {
		if k.Board == "" || asked == keysPerPass {
			return
		}
		if p.Alive && p.Epoch.Secret != "" && k.Met[p.ID].Life != p.Life &&
			k.due(p.ID, b.State.Now, len(b.State.Peers)) {
			asked++
			r.sendKey(b, p.ID, keyAsk)
		}
	}
}

// largeFleetSettles reports whether a large fleet that has just started is still too busy: 150 boards make 11,175
// pairs.
func largeFleetSettles(s bootstrap.State) bool {
	return s.Want.Boards > bootstrap.LargeFleet && s.Now.Sub(s.Here) < largeFleetDelay &&
		(s.Backlog || s.Now.Sub(s.Settled) < keyRetry || !bootstrap.QuorumAnswers(s))
}

// due reports whether to ask a board now, and if so schedules the retry. With ten or more other boards, the first
// request is delayed at random: fifty new boards make 1,225 pairs, and have a cluster to found first.
func (k *keyring) due(board string, now time.Time, others int) bool {
	if _, planned := k.askAt[board]; !planned {
		k.askAt[board] = now.Add(rand.N(min(keyRetry*time.Duration(others/10), keyMaxDelay) + 1))
	}
	if now.Before(k.askAt[board]) {
		return false
	}
	k.askAt[board] = now.Add(keyRetry)
	return true
}

func (r *Rotator) sendKey(b Board, to, kind string) {
	k := &r.keys
	text := keyText(r.secrets.installed.Cluster, b.ID, b.Life)
	r.router.Post(to, keyMessages, keyMessage{Meet: kind, Key: k.Public(), Signature: k.Sign(text)})
}

// receiveKey records another board's key, at most once per life, and answers a request with this board's key.
func (r *Rotator) receiveKey(b Board, from string, m keyMessage) {
	k := &r.keys
	i := slices.IndexFunc(b.State.Peers, func(p bootstrap.Peer) bool { return p.ID == from })
	if k.Board == "" || i < 0 || !b.State.Peers[i].Alive {
		return // the sender retries
	}
	p := b.State.Peers[i]
	if !p.Doubled && !p.Twin && k.Met[from].Life != p.Life &&
		statedir.Signed(m.Key, keyText(r.secrets.installed.Cluster, from, p.Life), m.Signature) {
		delete(k.askAt, from)
		k.Keys, k.unwritten = k.Meet(from, p.Life, m.Key, b.State.Now, func(board string) bool {
			return slices.ContainsFunc(b.State.Peers, func(p bootstrap.Peer) bool { return p.ID == board })
		}), true
	}
	if m.Meet == keyAsk {
		r.sendKey(b, from, keyAnswer)
	}
}
