package rotation

import (
	"fmt"
	"time"

	"muster/agent/internal/peer"
	"muster/bootstrap"
	"muster/profiles"
)

// secretMessage requests or delivers the next secret.
type secretMessage struct {
	Secret     string `json:"secret"`        // secretAsk or secretAnswer
	RotationID string `json:"order"`         // the rotation that generated the secret
	Key        []byte `json:"key,omitempty"` // in a request: the ephemeral key for the answer
	// Signature authenticates a request with the sender's signing key.
	Signature []byte `json:"signature,omitempty"`
	// Only holds the keys of the boards that may receive the secret, by ID; nil means all.
	Only   map[string][]byte `json:"only,omitempty"`
	Sealed []byte            `json:"sealed,omitempty"` // in an answer: the secret, encrypted to the request's Key
}

// Values of secretMessage.Secret.
const (
	secretAsk    = "ask"
	secretAnswer = "answer"
)

// secretRetry is how long to wait for the secret before asking again.
const secretRetry = time.Second

var secretMessages = peer.Kind[secretMessage]{Key: "secret"}

// Route registers the messages about secrets and keys. current returns their receiver.
func Route(router *peer.Router, current func() (*Rotator, Board)) {
	router.Handle(secretMessages, func(from string, m secretMessage) {
		r, b := current()
		if err := r.receiveSecret(b, from, m); err != nil {
			r.log.Warn().Err(err).Str("from", from).Msg("could not exchange the new secret with another board. The " +
				"board that needs the secret will ask again automatically")
		}
	})
	router.Handle(keyMessages, func(from string, m keyMessage) {
		r, b := current()
		r.receiveKey(b, from, m)
	})
}

// askSecret requests the next secret from a board that has it, if this board lacks it.
func (r *Rotator) askSecret(b Board) error {
	r.refresh(b)
	s := &r.secrets
	board, rotationID := bootstrap.SecretSource(*b.State)
	if board == "" || b.State.Now.Sub(r.askedAt) < secretRetry {
		return nil
	}
	r.askedAt = b.State.Now
	if next := s.Epoch.AdoptNext(rotationID); !next.Open() {
		return r.enter(next, profiles.Secret{}, s.Only) // the rotation was canceled
	}
	if r.receiver == nil {
		receiver, err := profiles.NewReceiver()
		if err != nil {
			return err
		}
		r.receiver = receiver
	}
	m := secretMessage{Secret: secretAsk, RotationID: rotationID, Key: r.receiver.Key()}
	if r.keys.Board != "" {
		m.Signature = r.keys.Sign(m.question(s.installed.Cluster, b.ID))
	}
	r.router.Post(board, secretMessages, m)
	return nil
}

// receiveSecret handles a request for the next secret, or the answer to this board's request.
func (r *Rotator) receiveSecret(b Board, from string, m secretMessage) error {
	r.refresh(b)
	s := &r.secrets
	if m.Secret == secretAsk {
		if m.RotationID != s.Epoch.Next || s.Coming.IsZero() || s.Only != nil && !r.keys.verify(r.log, from, s.Only[from],
			m.question(s.installed.Cluster, from), m.Signature) {
			return nil // this board lacks that secret, or the sender may not have it
		}
		sealed, err := s.Coming.SealFor(m.Key, sealedFor(s.installed.Cluster, m.RotationID, from, s.Only))
		if err != nil {
			return err
		}
		r.router.Post(from, secretMessages,
			secretMessage{Secret: secretAnswer, RotationID: m.RotationID, Sealed: sealed, Only: s.Only})
		return nil
	}
	if _, rotationID := bootstrap.SecretSource(*b.State); m.Secret != secretAnswer || rotationID != m.RotationID ||
		r.receiver == nil {
		return nil
	}
	found, err := r.receiver.Open(m.Sealed, sealedFor(s.installed.Cluster, m.RotationID, b.ID, m.Only))
	if err != nil {
		return err
	}
	return r.enter(s.Epoch.AdoptNext(m.RotationID), found, m.Only)
}

// question returns the text that a requesting board signs.
func (m secretMessage) question(cluster, board string) string {
	return fmt.Sprintf("%s/%s/%s/%x", cluster, m.RotationID, board, m.Key)
}

// sealedFor returns the context that binds an encrypted secret to its rotation's ID, its recipient and the list of
// followers.
func sealedFor(cluster, rotationID, board string, only map[string][]byte) string {
	return fmt.Sprintf("%s/%s/%s/%x", cluster, rotationID, board, only) // package fmt sorts maps
}
