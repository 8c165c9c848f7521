package control

import (
	"context"
	"strings"
	"time"

	"muster/bootstrap"
)

// Secret tells how far a change of the fleet's secret is. No secret is in it.
type Secret struct {
	Name  string `json:"name"` // of the present one: the first digits of its fingerprint
	Next  string `json:"next"` // of the one that is to come; "" none is
	Phase string `json:"phase"`
	// WaitsFor names what the change waits for: boards, each with its reason.
	WaitsFor []string `json:"waits_for"`
}

// The phases of a change of the secret, as this board sees them.
const (
	SecretSettled = "settled" // there is one secret
	SecretComing  = "coming"  // the next one is handed out, and nobody uses it yet
	SecretBoth    = "both"    // this board understands both, and uses the former
	SecretNext    = "next"    // this board uses the next one, and still understands the former
)

// Words says in a few words how far the change is; "" while there is none.
func (s Secret) Words() string {
	text := map[string]string{
		SecretComing: "sending the new secret to all boards",
		SecretBoth:   "enabling the new secret on all boards",
		SecretNext:   "the new secret is in use, and the old one is still accepted",
	}[s.Phase]
	switch {
	case len(s.WaitsFor) == 0:
		return text
	case text == "":
		text = "the secret rotation is not finished yet" // a board that has not begun is settled too
	}
	return text + ", waiting for " + strings.Join(s.WaitsFor, ", ")
}

// Rotate has another secret drawn for the whole fleet. The error wraps ErrRefused, with the reason, if not all boards
// can follow.
func (c *Client) Rotate(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderRotate, nil, nil)
}

// FinishRotate gives up the former secret as soon as all boards use the next one. The error wraps ErrRefused if there
// is none.
func (c *Client) FinishRotate(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderRotateFinish, nil, nil)
}

// StopRotate calls off the next secret. The error wraps ErrRefused once boards understand it.
func (c *Client) StopRotate(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderRotateStop, nil, nil)
}

// Expulsion is an order to give the fleet another secret without some boards.
type Expulsion struct {
	Boards []string `json:"boards"` // by name or ID
	// Check: nothing is ordered. It is only asked whether that would be refused, and who follows.
	Check bool `json:"check"`
}

// Followers are the names of the boards that get the next secret, and of those that are off and stay behind.
type Followers struct {
	Follow []string `json:"follow"`
	Behind []string `json:"behind"`
	// Renewed are those that follow with another key than they had at first, and since when.
	Renewed map[string]time.Time `json:"renewed,omitempty"`
}

// Expel gives the fleet another secret without some boards, or only asks whether it would. The error wraps ErrRefused,
// with the reason, if not all others can follow.
func (c *Client) Expel(ctx context.Context, e Expulsion) (who Followers, err error) {
	return give[Followers](ctx, c, bootstrap.OrderExpel, e)
}
