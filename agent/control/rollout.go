package control

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"

	"muster/bootstrap"
	"muster/internal/rollout"
)

// Rollout is the progress of the fleet's rollout.
type Rollout = rollout.Progress

// Edition is a settings revision, which is a numbered version of the fleet's settings that overrides the profile files.
// Number 0 means that only the profile files apply.
type Edition struct {
	Number int64             `json:"number"`
	Values map[string]string `json:"values"` // YAML values, by keys such as "etcd.quota"
}

// Editions has the settings revision that all boards should run, and the one before it.
type Editions struct {
	Desired  Edition `json:"desired"`
	Previous Edition `json:"previous"`
	Newest   string  `json:"newest"` // the ID of the last requested revision, even if it has failed
	// Restored has the settings that this board would use after a rollback. They are those of Previous, together with
	// the edits of its profile file that had overridden them.
	Restored map[string]string `json:"restored,omitempty"`
}

// EditionRequest is a request to roll out a new settings revision.
type EditionRequest struct {
	Values map[string]string `json:"values"` // if empty, only the profile files apply again
	After  string            `json:"after"`  // the Editions.Newest on which the request is based
	// Back rolls each board back to the settings that it used under Editions.Previous.
	Back bool `json:"back,omitempty"`
}

// Roller is an Agent that supports rollouts. If it refuses a request, the error wraps ErrRefused.
type Roller interface {
	Rollout(context.Context) (Rollout, error)
	RolloutRequest(context.Context, rollout.Request) (rollout.Reply, error)
	Editions(context.Context) (Editions, error)
	// Apply starts the rollout of a settings revision, and returns the revision's ID.
	Apply(context.Context, EditionRequest) (string, error)
	// Resume resumes or cancels a rollout, and returns sentences that describe what it did.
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

// submit sends a JSON request to a route that was registered with accept, and decodes the response.
func submit[Out, In any](ctx context.Context, c *Client, path string, in In) (out Out, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, err
	}
	return call[Out](ctx, c, http.MethodPost, path, bytes.NewReader(body))
}

// Rollout returns the progress of the fleet's rollout. Unlike Status, it does not query any etcd member. It returns the
// same errors as [Client.Status].
func (c *Client) Rollout(ctx context.Context) (r Rollout, err error) {
	return r, c.get(context.WithValue(ctx, mayRead{}, true), rolloutPath, &r)
}

// RolloutRequest sends one of the requests with which `agent reboot` and `agent upgrade` drive the change on this
// board. It waits as long as ctx allows.
func (c *Client) RolloutRequest(ctx context.Context, r rollout.Request) (rollout.Reply, error) {
	return submit[rollout.Reply](ctx, c, requestPath, r)
}

// Editions returns the fleet's current and previous settings revisions.
func (c *Client) Editions(ctx context.Context) (e Editions, err error) {
	return e, c.get(ctx, editionsPath, &e)
}

// Apply starts the rollout of a new settings revision, and returns its ID.
func (c *Client) Apply(ctx context.Context, a EditionRequest) (string, error) {
	return submit[string](ctx, c, editionsPath, a)
}

// Resume releases the lock of a halted rollout. If cancel is true, the change is stopped. Otherwise it continues with
// the next board.
func (c *Client) Resume(ctx context.Context, cancel bool) ([]string, error) {
	return submit[[]string](ctx, c, resumePath, resumption{cancel})
}

// Confirm saves a snapshot, and then allows the last member to upgrade to a new minor version of etcd.
func (c *Client) Confirm(ctx context.Context) (Snapshot, error) {
	return submit[Snapshot](ctx, c, confirmPath, struct{}{})
}

// QuotaNeeded returns the largest [bootstrap.Database.QuotaNeeded] among the members, or 0 if none has reported its
// database.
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
