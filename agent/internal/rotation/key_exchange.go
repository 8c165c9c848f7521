package rotation

import (
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
)

const (
	keyRetry    = 10 * time.Second // how long a board may take to show its key
	keyMaxDelay = 40 * time.Second // how long a large fleet may put off the first question
	keysPerPass = 2                // boards asked at each pass of the loop: each question takes a connection
)

// keyMessage shows the key of a board. It travels beside the messages of founding, which have no such key.
type keyMessage struct {
	Meet      string `json:"meet"` // meetAsk, which wants an answer, or meetAnswer
	Key       []byte `json:"signer"`
	Signature []byte `json:"signature"` // of keyText, with that key
}

// What a keyMessage may be.
const (
	keyAsk    = "ask"
	keyAnswer = "answer"
)

// keyText binds a key to one life of one board, so that no former message can be played again.
func keyText(cluster, board, life string) string { return cluster + "/" + board + "/" + life }

// exchangeKeys asks living boards for their keys that have not shown any in their present life. Nothing else waits for that: a
// board without keys.json does all but follow when another one is expelled.
func (r *Rotator) exchangeKeys(b Board) {
	k := &r.keys
	err := k.open(r.dir, b)
	if err == nil {
		r.askKeys(b)
		err = k.write(r.dir, b)
	}
	switch {
	case err == nil:
		k.lastError = ""
	case err.Error() != k.lastError:
		k.lastError = err.Error()
		r.log.Warn().Err(err).Msg("the keys of the boards are not kept; it will be retried")
	}
}

func (r *Rotator) askKeys(b Board) {
	k, asked := &r.keys, 0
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

// due reports whether a board is asked now, and if so sets the time of the next question. From ten other boards
// on, the first one comes at a random time: fifty new boards make 1,225 pairs, and have a cluster to found first.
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
	send(r.host, to, keyMessage{Meet: kind, Key: k.Public(), Signature: k.Sign(text)}, "key")
}

// receiveKey takes the key that another board shows.
func (r *Rotator) receiveKey(b Board, from string, m keyMessage) {
	k := &r.keys
	i := slices.IndexFunc(b.State.Peers, func(p bootstrap.Peer) bool { return p.ID == from })
	if k.Board == "" || i < 0 || !b.State.Peers[i].Alive {
		return // it asks again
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
