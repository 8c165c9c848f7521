package control

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"strings"
	"time"

	"muster/bootstrap"
	"muster/internal/problem"
)

// ErrNoAgent says that nothing answers on the control socket: the agent does
// not run on this board, or the caller may not open the socket.
var ErrNoAgent = errors.New("the agent is not responding on this board")

// deniedError is the ErrNoAgent of a caller who may not open the socket. The agent itself may be well.
type deniedError struct{ socket string }

func (e deniedError) Error() string {
	return fmt.Sprintf("your user is not allowed to send this request to the agent (%s: permission denied)", e.socket)
}

func (deniedError) Unwrap() []error { return []error{ErrNoAgent, fs.ErrPermission} }

// Client talks to the agent of this board over its control socket.
type Client struct {
	socket string // "": the agent is on another machine
	http   *http.Client
}

// ErrOlderAgent says that the running agent lacks a route.
var ErrOlderAgent = errors.New("the running agent is an older version of Muster")

// ErrRefused says that the agent refused an order because of what it would cost.
var ErrRefused = problem.ErrRefused

// mayRead marks the context of a request that the status socket answers too.
type mayRead struct{}

// NewClient returns a client for the control socket at the path socket, which
// need not exist yet.
func NewClient(socket string) *Client {
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		var d net.Dialer
		conn, err := d.DialContext(ctx, "unix", socket)
		if errors.Is(err, fs.ErrPermission) && ctx.Value(mayRead{}) != nil {
			if open, e := d.DialContext(ctx, "unix", StatusSocketPath(socket)); e == nil {
				return open, nil
			}
		}
		return conn, err
	}
	return &Client{socket: socket, http: &http.Client{
		Transport: &http.Transport{DialContext: dial, DisableKeepAlives: true},
		Timeout:   10 * time.Second,
	}}
}

// Status reads the whole status. The error wraps ErrNoAgent if nothing answers.
func (c *Client) Status(ctx context.Context) (Status, error) {
	var s Status
	return s, c.get(context.WithValue(ctx, mayRead{}, true), statusPath, &s)
}

// StatusToOrder is Status for whoever is about to give an order: it fails where the caller may not give any, although
// everybody may read the status.
func (c *Client) StatusToOrder(ctx context.Context) (Status, error) {
	var s Status
	return s, c.get(ctx, statusPath, &s)
}

// Explain reads the reasons of the present decision. Errors as with Status.
func (c *Client) Explain(ctx context.Context) (Explanation, error) {
	var e Explanation
	return e, c.get(context.WithValue(ctx, mayRead{}, true), explainPath, &e)
}

// Events reads what happened on this board after the event with that number, the oldest first; 0: all that is kept.
// Errors as with Status.
func (c *Client) Events(ctx context.Context, after uint64) (events []Event, err error) {
	return events, c.get(context.WithValue(ctx, mayRead{}, true), fmt.Sprintf("%s?after=%d", eventsPath, after),
		&events)
}

// State reads all that the present decision rests on, as JSON: a case for bootstrap/testdata. Errors as with Status.
func (c *Client) State(ctx context.Context) (state json.RawMessage, err error) {
	return state, c.get(ctx, statePath, &state)
}

// Access reads how to reach the cluster from here. Errors as with Status.
func (c *Client) Access(ctx context.Context) (Access, error) {
	var a Access
	return a, c.get(ctx, accessPath, &a)
}

// Leave orders this board to give up its seat in order. The error wraps ErrRefused,
// with the reason, if that would cost the quorum; others as with Status. The
// order is taken when it returns, and carried out afterwards.
func (c *Client) Leave(ctx context.Context) error { return c.post(ctx, bootstrap.OrderLeave, nil, nil) }

// Yield orders this board to give up data because of which it holds: it is set
// aside. The error wraps ErrRefused if there is nothing to decide.
func (c *Client) Yield(ctx context.Context) error { return c.post(ctx, bootstrap.OrderYield, nil, nil) }

// Claim orders this board to take the data on its disk for its own, whatever hardware that was
// made on. The error wraps ErrRefused if another board uses it, or if there is nothing to claim.
func (c *Client) Claim(ctx context.Context) error { return c.post(ctx, bootstrap.OrderClaim, nil, nil) }

// Restart asks the agent to end in order and be restarted, when the cluster can
// do without this board for a moment: see AgentRun in the status. Errors as with
// Status.
func (c *Client) Restart(ctx context.Context) error {
	return c.post(ctx, bootstrap.OrderRestart, nil, nil)
}

// Join lets a board that has left take part again; on any other it does nothing.
// Errors as with Status.
func (c *Client) Join(ctx context.Context) error { return c.post(ctx, bootstrap.OrderJoin, nil, nil) }

// give is post with JSON in both directions.
func give[Out, In any](ctx context.Context, c *Client, what bootstrap.Order, in In) (out Out, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, fmt.Errorf("internal error: cannot encode the %s request to the agent: %w", what, err)
	}
	return out, c.post(ctx, what, bytes.NewReader(body), &out)
}

// post gives an order. What the agent answers goes into into, unless that is nil.
func (c *Client) post(ctx context.Context, what bootstrap.Order, body io.Reader, into any) error {
	resp, err := c.do(ctx, http.MethodPost, orderPath(what), body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		if into == nil {
			return nil
		}
		if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
			return fmt.Errorf("cannot read the agent's response to the %s request: %w", what, err)
		}
		return nil
	case http.StatusConflict:
		return failure(resp)
	}
	return fromBoard(resp, fmt.Errorf("the %s request to the agent failed: %s", what, resp.Status))
}

func (c *Client) do(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, body)
	if err != nil {
		return nil, fmt.Errorf("cannot build the request %s to the agent: %w", path, err)
	}
	resp, err := c.http.Do(req)
	if err != nil {
		if c.socket == "" {
			return nil, errors.Unwrap(err) // see NewRemoteClient
		}
		var op *net.OpError
		if errors.As(err, &op) && op.Op == "dial" {
			if errors.Is(err, fs.ErrPermission) {
				return nil, deniedError{c.socket}
			}
			return nil, fmt.Errorf("%w (%s: %w)", ErrNoAgent, c.socket, op.Err)
		}
		return nil, fmt.Errorf("the request %s to the agent failed: %w", path, err)
	}
	if c.socket == "" && (resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusMethodNotAllowed) {
		resp.Body.Close()
		return nil, fromBoard(resp, problem.RemoteNoOrders.Refuses("the board's version of Muster does not support "+
			"the request "+path+
			" from another computer").Err())
	}
	if resp.StatusCode == http.StatusNotFound {
		// No handler answers so: the route itself is unknown.
		resp.Body.Close()
		return nil, problem.AgentOutdated.Remedy().For(
			fmt.Errorf("%w and does not support %s (%s)", ErrOlderAgent, path, resp.Status))
	}
	return resp, nil
}

func (c *Client) get(ctx context.Context, path string, into any) error {
	resp, err := c.do(ctx, http.MethodGet, path, nil)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusConflict {
		return failure(resp)
	}
	if resp.StatusCode != http.StatusOK {
		return fromBoard(resp, fmt.Errorf("the request %s to the agent failed: %s", path, resp.Status))
	}
	if err := json.NewDecoder(resp.Body).Decode(into); err != nil {
		return fmt.Errorf("cannot read the agent's response to %s: %w", path, err)
	}
	return nil
}

// call sends a request, waits for its answer as long as ctx allows, and reads that. An error is in the agent's words,
// and wraps ErrRefused if it is a refusal.
func call[T any](ctx context.Context, c *Client, method, path string, body io.Reader) (said T, err error) {
	var none T
	resp, err := c.withoutTimeout().do(ctx, method, path, body)
	if err != nil {
		return none, err
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusOK {
		if err := json.NewDecoder(resp.Body).Decode(&said); err != nil {
			return none, fmt.Errorf("cannot read the agent's response: %w", err)
		}
		return said, nil
	}
	return none, failure(resp)
}

// failure returns the agent's words for a request that it has not carried out.
func failure(resp *http.Response) error {
	why, err := io.ReadAll(io.LimitReader(resp.Body, maxOrder))
	if err != nil {
		return fmt.Errorf("cannot read the agent's response: %w", err)
	}
	text := strings.TrimSpace(string(why))
	if resp.StatusCode == http.StatusConflict {
		var fields *problem.Fields
		_ = json.Unmarshal([]byte(resp.Header.Get(refusalHeader)), &fields) // an older agent sends none
		return fromBoard(resp, cmp.Or(fields.Refusal(text).Err(), ErrRefused))
	}
	var steps problem.Steps
	_ = json.Unmarshal([]byte(resp.Header.Get(stepsHeader)), &steps) // most errors have none
	return fromBoard(resp, advised(text, steps))
}

// advised puts an error together again from its text and the steps of the remedy that ends it.
func advised(text string, steps problem.Steps) error {
	remedy := problem.Received("", "", steps)
	if fault, found := strings.CutSuffix(text, "; "+remedy.String()); found {
		return remedy.For(errors.New(fault))
	}
	return errors.New(text)
}
