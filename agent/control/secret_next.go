package control

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"muster/profiles"
)

// Rekeyer is an Agent that accepts the fleet's new secret from the caller, so that the caller can store the secret
// before the change begins. No route reveals the new secret of an expulsion. If the agent refuses a request, the error
// wraps ErrRefused.
type Rekeyer interface {
	// ChangeSecret starts a rotation to the secret next, or an expulsion if boards are given. Repeating a request
	// changes nothing.
	ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error
	// NextSecret returns the new secret of a rotation. Anyone who has the current secret can obtain it.
	NextSecret(context.Context) (profiles.Secret, error)
}

// Unlike Rotate and Expel, these requests carry the caller's secret.
const (
	secretPath   = "/v1/secret"
	rotateToPath = secretPath + "/rotate"
	expelToPath  = secretPath + "/expel"
)

type nextSecret struct {
	Secret string   `json:"secret"`
	Boards []string `json:"boards,omitempty"` // the names or IDs of the boards to expel
}

func handleNextSecret(mux *http.ServeMux, r Rekeyer) {
	answer(mux, secretPath, func(ctx context.Context) (nextSecret, error) {
		next, err := r.NextSecret(ctx)
		return nextSecret{Secret: next.Reveal()}, err
	})
	for path, expels := range map[string]bool{rotateToPath: false, expelToPath: true} {
		receive(mux, path, maxRequest, func(ctx context.Context, w http.ResponseWriter, rotationID nextSecret) {
			next, err := profiles.ParseSecret(rotationID.Secret)
			if err != nil || expels != (len(rotationID.Boards) > 0) {
				http.Error(w, "internal error: the request must contain a valid secret, and must list boards only if "+
					"it expels them",
					http.StatusBadRequest)
				return
			}
			// A successful response has no body, because an expulsion may already have ended the caller's right to
			// receive one.
			taken(w, "", r.ChangeSecret(ctx, next, rotationID.Boards))
		})
	}
}

// ChangeSecret is like Rotate, or like Expel if boards are given, but uses a secret that the caller has generated.
func (c *Client) ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error {
	path := rotateToPath
	if len(expelled) > 0 {
		path = expelToPath
	}
	body, _ := json.Marshal(nextSecret{next.Reveal(), expelled}) // encoding strings cannot fail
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

// NextSecret returns the new secret of a rotation. The error wraps ErrRefused if there is no rotation, or if the change
// is an expulsion.
func (c *Client) NextSecret(ctx context.Context) (profiles.Secret, error) {
	var next nextSecret
	if err := c.get(ctx, secretPath, &next); err != nil {
		return profiles.Secret{}, err
	}
	return profiles.ParseSecret(next.Secret)
}
