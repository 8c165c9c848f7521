package agent

import (
	"encoding/json"
	"fmt"

	"muster/bootstrap"
	"muster/profiles"
)

// secretMessage brings the next secret from one board to another. It travels beside the messages of founding, which
// have no such key.
type secretMessage struct {
	Secret string `json:"secret"` // secretAsk or secretAnswer
	Order  string `json:"order"`  // by which it was drawn
	Key    []byte `json:"key,omitempty"`
	// Signature is that of a question, with the asker's own key.
	Signature []byte `json:"signature,omitempty"`
	// Only has the keys of the boards that may have it, by their IDs; nil: all.
	Only   map[string][]byte `json:"only,omitempty"`
	Sealed []byte            `json:"sealed,omitempty"` // for the key of the question
}

// What a secretMessage may be.
const (
	secretAsk    = "ask"
	secretAnswer = "answer"
)

// askSecret asks another board for the next secret, if that one has it and this one has not.
func (f *fleet) askSecret(s *self) error {
	x := &f.secrets
	board, order := bootstrap.SecretSource(s.state)
	if board == "" || s.state.Now.Sub(x.askedAt) < askAgain {
		return nil
	}
	x.askedAt = s.state.Now
	if next := x.Epoch.Ordered(order); !next.Open() {
		return f.enter(s, next, profiles.Secret{}, x.Only) // the one that was to come was called off
	}
	if x.receiver == nil {
		r, err := profiles.NewReceiver()
		if err != nil {
			return err
		}
		x.receiver = r
	}
	m := secretMessage{Secret: secretAsk, Order: order, Key: x.receiver.Key()}
	if f.keys.Board != "" {
		m.Signature = f.keys.Sign(m.question(x.placed.Cluster, s.gossipID()))
	}
	f.tell(board, m, "question for a secret")
	return nil
}

// secretTold takes another board's question for the next secret, or its answer.
func (f *fleet) secretTold(s *self, from string, m secretMessage) error {
	x := &f.secrets
	if m.Secret == secretAsk {
		if m.Order != x.Epoch.Next || x.Coming.IsZero() || x.Only != nil && !f.keys.vouched(s, from, x.Only[from],
			m.question(x.placed.Cluster, from), m.Signature) {
			return nil // it asks who has it, or is expelled
		}
		sealed, err := x.Coming.SealFor(m.Key, sealedFor(x.placed.Cluster, m.Order, from, x.Only))
		if err != nil {
			return err
		}
		f.tell(from, secretMessage{Secret: secretAnswer, Order: m.Order, Sealed: sealed, Only: x.Only}, "secret")
		return nil
	}
	if _, order := bootstrap.SecretSource(s.state); order != m.Order || x.receiver == nil {
		return nil
	}
	found, err := x.receiver.Open(m.Sealed, sealedFor(x.placed.Cluster, m.Order, s.gossipID(), m.Only))
	if err != nil {
		return err
	}
	return f.enter(s, x.Epoch.Ordered(m.Order), found, m.Only)
}

// question is what a board signs that asks.
func (m secretMessage) question(cluster, board string) string {
	return fmt.Sprintf("%s/%s/%s/%x", cluster, m.Order, board, m.Key)
}

func sealedFor(cluster, order, board string, only map[string][]byte) string {
	return fmt.Sprintf("%s/%s/%s/%x", cluster, order, board, only) // package fmt sorts maps
}

// secretIn reads a message about the next secret; false for any other message.
func secretIn(payload []byte) (m secretMessage, is bool) {
	return m, json.Unmarshal(payload, &m) == nil && (m.Secret == secretAsk || m.Secret == secretAnswer)
}
