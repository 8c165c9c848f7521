package control

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// Rollout is how far the fleet's rollout is.
type Rollout = rollout.Progress

// Edition is one version of the fleet's settings. Number 0 means the profile files alone.
type Edition struct {
	Number int64             `json:"number"`
	Values map[string]string `json:"values"` // YAML values, by keys such as "etcd.quota"
}

// Editions are the settings that all boards are to run, and those before.
type Editions struct {
	Desired  Edition `json:"desired"`
	Previous Edition `json:"previous"`
	Newest   string  `json:"newest"` // the ID of the last edition that was ordered, even if it failed
	// Restored is what this board would run with after going back: Previous, and the edits of its file that won over it.
	Restored map[string]string `json:"restored,omitempty"`
}

// EditionOrder orders the next edition.
type EditionOrder struct {
	Values map[string]string `json:"values"` // none: the profile files apply alone again
	After  string            `json:"after"`  // Editions.Newest as the owner saw it
	// Back returns each board to what it ran with under Editions.Previous. Older agents take Values instead.
	Back bool `json:"back,omitempty"`
}

// Roller is an Agent that supports rollouts. A refusal is an error that wraps ErrRefused.
type Roller interface {
	Rollout(context.Context) (Rollout, error)
	RolloutRequest(context.Context, rollout.Request) (rollout.Reply, error)
	Editions(context.Context) (Editions, error)
	// Apply returns the ID of the new edition.
	Apply(context.Context, EditionOrder) (string, error)
	// Resume returns what it did, in sentences.
	Resume(ctx context.Context, cancel bool) ([]string, error)
	Confirm(context.Context) (Snapshot, error)
}

const (
	rolloutPath  = "/v1/rollout"
	requestPath  = rolloutPath + "/request"
	editionsPath = rolloutPath + "/editions"
	resumePath   = rolloutPath + "/resume"
	confirmPath  = rolloutPath + "/confirm"
)

type resumption struct {
	Cancel bool `json:"cancel"`
}

func handleRollouts(mux *http.ServeMux, r Roller) {
	answer(mux, editionsPath, r.Editions)
	accept(mux, requestPath, maxRollout, r.RolloutRequest)
	accept(mux, editionsPath, maxRollout, r.Apply)
	accept(mux, resumePath, maxRollout,
		func(ctx context.Context, o resumption) ([]string, error) { return r.Resume(ctx, o.Cancel) })
	accept(mux, confirmPath, maxRollout,
		func(ctx context.Context, _ struct{}) (Snapshot, error) { return r.Confirm(ctx) })
}

// submit is the client's side of accept.
func submit[Out, In any](ctx context.Context, c *Client, path string, in In) (out Out, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, err
	}
	return call[Out](ctx, c, http.MethodPost, path, bytes.NewReader(body))
}

// Rollout reads how far the fleet's rollout is. Unlike Status it asks no member. Errors as with Status.
func (c *Client) Rollout(ctx context.Context) (r Rollout, err error) {
	return r, c.get(context.WithValue(ctx, mayRead{}, true), rolloutPath, &r)
}

// RolloutRequest is how `agent reboot` and `agent upgrade` lead this board's change. It waits as long as ctx allows.
func (c *Client) RolloutRequest(ctx context.Context, r rollout.Request) (rollout.Reply, error) {
	return submit[rollout.Reply](ctx, c, requestPath, r)
}

// Editions reads the fleet's settings.
func (c *Client) Editions(ctx context.Context) (e Editions, err error) {
	return e, c.get(ctx, editionsPath, &e)
}

// Apply orders the next edition of the fleet's settings, and returns its ID.
func (c *Client) Apply(ctx context.Context, a EditionOrder) (string, error) {
	return submit[string](ctx, c, editionsPath, a)
}

// Resume frees the lock of a halted rollout. With cancel the change is stopped; without, the next board takes it.
func (c *Client) Resume(ctx context.Context, cancel bool) ([]string, error) {
	return submit[[]string](ctx, c, resumePath, resumption{cancel})
}

// Confirm saves a snapshot, and lets the last member take a new minor version of etcd.
func (c *Client) Confirm(ctx context.Context) (Snapshot, error) {
	return submit[Snapshot](ctx, c, confirmPath, struct{}{})
}

// LargestDatabase returns the bytes of the largest database that a member has reported; 0 if none has.
func (s Status) LargestDatabase() (size int64) { return s.QuotaNeeded(false) }

// QuotaNeeded returns the largest [bootstrap.Database.QuotaNeeded] of the members; 0 if none has reported its database.
func (s Status) QuotaNeeded(headroom bool) (size int64) {
	for _, m := range s.Members {
		var d bootstrap.Database
		if m.DBSize != nil {
			d.Size = *m.DBSize
		}
		if m.DBInUse != nil {
			d.InUse = *m.DBInUse
		}
		size = max(size, d.QuotaNeeded(headroom))
	}
	return size
}
