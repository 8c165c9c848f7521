package control

import (
	"context"
	"net/http"

	"muster/profiles"
)

type nextSecret struct {
	Secret string   `json:"secret"`
	Boards []string `json:"boards,omitempty"` // the names or IDs of the boards to expel
}

// HandleSecrets serves [Client.NextSecret] and [Client.ChangeSecret].
func (s *Server) HandleSecrets(next func(context.Context) (profiles.Secret, error),
	change func(ctx context.Context, next profiles.Secret, expelled []string) error) {
	s.Answer(getNextSecret, func(ctx context.Context) (nextSecret, error) {
		secret, err := next(ctx)
		return nextSecret{Secret: secret.Reveal()}, err
	})
	for expels, r := range map[bool]Route[nextSecret, None]{false: rotateTo, true: expelTo} {
		s.receive(r, func(ctx context.Context, w http.ResponseWriter, in nextSecret) {
			secret, err := profiles.ParseSecret(in.Secret)
			if err != nil || expels != (len(in.Boards) > 0) {
				http.Error(w, "internal error: the request must contain a valid secret, and must list boards only if "+
					"it expels them", http.StatusBadRequest)
			} else if err := change(ctx, secret, in.Boards); err != nil {
				fail(w, err)
			}
		})
	}
}

// ChangeSecret is like [Rotate], or like [Expel] if boards are given, but uses a secret that the caller has generated.
// The caller can therefore store the secret before the change begins. Repeating the request changes nothing.
func (c *Client) ChangeSecret(ctx context.Context, next profiles.Secret, expelled []string) error {
	r := rotateTo
	if len(expelled) > 0 {
		r = expelTo
	}
	return c.Send(ctx, r, nextSecret{next.Reveal(), expelled})
}

// NextSecret returns the new secret of a rotation to anyone who has the current one. It is refused if there is no
// rotation. No route reveals the new secret of an expulsion.
func (c *Client) NextSecret(ctx context.Context) (profiles.Secret, error) {
	next, err := c.Ask(ctx, getNextSecret)
	if err != nil {
		return profiles.Secret{}, err
	}
	return profiles.ParseSecret(next.Secret)
}
