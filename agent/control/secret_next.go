package control

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"muster/profiles"
)

// Rekeyer is an Agent that takes the fleet's next secret from the caller, who can thus store it before the order. No
// route reveals the secret of an expulsion. A refusal is an error that wraps ErrRefused.
type Rekeyer interface {
	// ChangeSecret starts a rotation to next, or with boards their expulsion. A repeated order changes nothing.
	ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error
	// NextSecret returns the next secret of a rotation, which every holder of the present one can obtain.
	NextSecret(context.Context) (profiles.Secret, error)
}

// The orders have routes of their own, because an older agent would ignore the secret and draw another.
const (
	secretPath   = "/v1/secret"
	rotateToPath = secretPath + "/rotate"
	expelToPath  = secretPath + "/expel"
)

type nextSecret struct {
	Secret string   `json:"secret"`
	Boards []string `json:"boards,omitempty"` // to expel, by name or ID
}

func handleNextSecret(mux *http.ServeMux, r Rekeyer) {
	answer(mux, secretPath, func(ctx context.Context) (nextSecret, error) {
		next, err := r.NextSecret(ctx)
		return nextSecret{Secret: next.Reveal()}, err
	})
	for path, expels := range map[string]bool{rotateToPath: false, expelToPath: true} {
		receive(mux, path, maxOrder, func(ctx context.Context, w http.ResponseWriter, order nextSecret) {
			next, err := profiles.ParseSecret(order.Secret)
			if err != nil || expels != (len(order.Boards) > 0) {
				http.Error(w, "internal error: the request must contain a valid secret, and must list boards only if "+
					"it expels them",
					http.StatusBadRequest)
				return
			}
			// Success has no body: by now an expulsion may have ended the caller's right to one.
			taken(w, "", r.ChangeSecret(ctx, next, order.Boards))
		})
	}
}

// ChangeSecret is Rotate, or with boards Expel, to a secret that the caller has drawn.
func (c *Client) ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error {
	path := rotateToPath
	if len(expelled) > 0 {
		path = expelToPath
	}
	body, _ := json.Marshal(nextSecret{next.Reveal(), expelled}) // strings cannot fail
	resp, err := c.do(ctx, http.MethodPost, path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return failure(resp)
	}
	return nil
}

// NextSecret reads the next secret of a rotation. The error wraps ErrRefused if there is none, and in an expulsion.
func (c *Client) NextSecret(ctx context.Context) (profiles.Secret, error) {
	var next nextSecret
	if err := c.get(ctx, secretPath, &next); err != nil {
		return profiles.Secret{}, err
	}
	return profiles.ParseSecret(next.Secret)
}
