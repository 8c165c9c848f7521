package agent

import (
	"math/rand/v2"
	"slices"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
)

const (
	meetAgain  = 10 * time.Second // how long a board may take to show its key
	meetLatest = 40 * time.Second // how long a large fleet may put off the first question
	meetAtOnce = 2                // boards asked at each pass of the loop: each question takes a connection
)

// keyMessage shows the key of a board. It travels beside the messages of founding, which have no such key.
type keyMessage struct {
	Meet      string `json:"meet"` // meetAsk, which wants an answer, or meetAnswer
	Key       []byte `json:"signer"`
	Signature []byte `json:"signature"` // of keyText, with that key
}

// What a keyMessage may be.
const (
	meetAsk    = "ask"
	meetAnswer = "answer"
)

// keyText binds a key to one life of one board, so that no former message can be played again.
func keyText(cluster, board, life string) string { return cluster + "/" + board + "/" + life }

// meet asks living boards for their keys that have not shown any in their present life. Nothing else waits for that: a
// board without keys.json does all but follow when another one is expelled.
func (k *keyring) meet(s *self, f *fleet) {
	err := k.open(s)
	if err == nil {
		k.ask(s, f)
		err = k.write(s)
	}
	switch {
	case err == nil:
		k.trouble = ""
	case err.Error() != k.trouble:
		k.trouble = err.Error()
		s.log.Warn().Err(err).Msg("the keys of the boards are not kept; it will be retried")
	}
}

func (k *keyring) ask(s *self, f *fleet) {
	asked := 0
	for _, p := range s.state.Peers {
		if k.Board == "" || asked == meetAtOnce {
			return
		}
		if p.Alive && p.Epoch.Secret != "" && k.Met[p.ID].Life != p.Life &&
			k.hasTurn(p.ID, s.state.Now, len(s.state.Peers)) {
			asked++
			k.show(s, f, p.ID, meetAsk)
		}
	}
}

// hasTurn reports whether a board is asked now, and if so sets the time of the next question. From ten other boards
// on, the first one comes at a random time: fifty new boards make 1,225 pairs, and have a cluster to found first.
func (k *keyring) hasTurn(board string, now time.Time, others int) bool {
	if _, planned := k.askAt[board]; !planned {
		k.askAt[board] = now.Add(rand.N(min(meetAgain*time.Duration(others/10), meetLatest) + 1))
	}
	if now.Before(k.askAt[board]) {
		return false
	}
	k.askAt[board] = now.Add(meetAgain)
	return true
}

func (k *keyring) show(s *self, f *fleet, to, what string) {
	text := keyText(f.profile.Cluster, s.gossipID(), s.board.Life)
	f.tell(to, keyMessage{Meet: what, Key: k.Public(), Signature: k.Sign(text)}, "key")
}

// met takes the key that another board shows.
func (k *keyring) met(s *self, f *fleet, from string, m keyMessage) {
	i := slices.IndexFunc(s.state.Peers, func(p bootstrap.Peer) bool { return p.ID == from })
	if k.Board == "" || i < 0 || !s.state.Peers[i].Alive {
		return // it asks again
	}
	p := s.state.Peers[i]
	if !p.Doubled && !p.Twin && k.Met[from].Life != p.Life &&
		statedir.Signed(m.Key, keyText(f.profile.Cluster, from, p.Life), m.Signature) {
		delete(k.askAt, from)
		k.Keys, k.unwritten = k.Meet(from, p.Life, m.Key, s.state.Now, func(board string) bool {
			return slices.ContainsFunc(s.state.Peers, func(p bootstrap.Peer) bool { return p.ID == board })
		}), true
	}
	if m.Meet == meetAsk {
		k.show(s, f, from, meetAnswer)
	}
}
