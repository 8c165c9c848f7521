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

// ErrNoAgent means that nothing responds on the control socket. Either the agent is not running on this board, or the
// caller is not allowed to open the socket.
var ErrNoAgent = errors.New("the agent is not responding on this board")

// deniedError is the ErrNoAgent for a caller who is not allowed to open the socket. The agent itself may be healthy.
type deniedError struct{ socket string }

func (e deniedError) Error() string {
	return fmt.Sprintf("your user is not allowed to send this request to the agent (%s: permission denied)", e.socket)
}

func (deniedError) Unwrap() []error { return []error{ErrNoAgent, fs.ErrPermission} }

// Client sends requests to an agent. That is the agent of this board over its control socket, unless the client comes
// from [NewRemoteClient].
type Client struct {
	socket string // "" if the agent is on another machine
	http   *http.Client
	fleet  FleetTransport    // nil unless the client comes from NewLoginClient
	note   func(text string) // tells the user about a gap in the fleet's connection
}

// ErrRefused means that the agent has refused a request, for example because it would cost the quorum or lose data.
var ErrRefused = problem.ErrRefused

// mayRead is a context key. It marks a read-only request, which is sent to the status socket if the caller is not
// allowed to open the control socket.
type mayRead struct{}

// NewClient returns a client for the control socket at the given path. The socket does not have to exist yet.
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

// Status returns the complete status. The error wraps ErrNoAgent if the agent does not respond.
func (c *Client) Status(ctx context.Context) (Status, error) {
	var s Status
	return s, c.get(context.WithValue(ctx, mayRead{}, true), statusPath, &s)
}

// StatusForChange is like Status, for a caller that is about to change something. It does not fall back to the status
// socket, so it fails if the caller is only allowed to read.
func (c *Client) StatusForChange(ctx context.Context) (Status, error) {
	var s Status
	return s, c.get(ctx, statusPath, &s)
}

// Explain returns the reasons for the board's current decision. It returns the same errors as [Client.Status].
func (c *Client) Explain(ctx context.Context) (Explanation, error) {
	var e Explanation
	return e, c.get(context.WithValue(ctx, mayRead{}, true), explainPath, &e)
}

// Events returns this board's events after the one with the given number, oldest first. With 0 it returns all stored
// events. It returns the same errors as [Client.Status].
func (c *Client) Events(ctx context.Context, after uint64) (events []Event, err error) {
	return events, c.get(context.WithValue(ctx, mayRead{}, true), fmt.Sprintf("%s?after=%d", eventsPath, after),
		&events)
}

// State returns the complete input of the board's current decision as JSON, which can be saved as a test case in
// bootstrap/testdata. It returns the same errors as [Client.Status].
func (c *Client) State(ctx context.Context) (state json.RawMessage, err error) {
	return state, c.get(ctx, statePath, &state)
}

// Access returns what a client on this board needs to connect to the cluster. It returns the same errors as
// [Client.Status].
func (c *Client) Access(ctx context.Context) (Access, error) {
	var a Access
	return a, c.get(ctx, accessPath, &a)
}

// Leave asks this board to leave the cluster gracefully. It returns once the agent has accepted the request, and the
// board leaves afterwards. The error wraps ErrRefused and gives the reason if the cluster would lose its quorum. Other
// errors are those of [Client.Status].
func (c *Client) Leave(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestLeave, nil, nil)
}

// Yield asks a board that is blocked by its data to move that data to the archive. The error wraps ErrRefused if the
// board is not waiting for such a decision.
func (c *Client) Yield(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestYield, nil, nil)
}

// Claim asks this board to treat the data on its disk as its own, even if that data was created on other hardware. The
// error wraps ErrRefused if another board is using the data, or if there is nothing to claim.
func (c *Client) Claim(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestClaim, nil, nil)
}

// Restart asks the agent to restart gracefully as soon as the cluster can do without this board for a moment.
// [Board.AgentRun] in the status changes once it has restarted. It returns the same errors as [Client.Status].
func (c *Client) Restart(ctx context.Context) error {
	return c.post(ctx, bootstrap.RequestRestart, nil, nil)
}

// Join lets a board that has left the fleet take part again. It does nothing on any other board. It returns the same
// errors as [Client.Status].
func (c *Client) Join(ctx context.Context) error { return c.post(ctx, bootstrap.RequestJoin, nil, nil) }

// give is like post, but encodes the request and decodes the response as JSON.
func give[Out, In any](ctx context.Context, c *Client, what bootstrap.Request, in In) (out Out, err error) {
	body, err := json.Marshal(in)
	if err != nil {
		return out, fmt.Errorf("internal error: cannot encode the %s request to the agent: %w", what, err)
	}
	return out, c.post(ctx, what, bytes.NewReader(body), &out)
}

// post sends a command for the reconcile loop. It decodes the agent's response into the last argument, unless that is
// nil.
func (c *Client) post(ctx context.Context, what bootstrap.Request, body io.Reader, into any) error {
	resp, err := c.do(ctx, http.MethodPost, commandPath(what), body)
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

func newRequest(ctx context.Context, method, path string, body io.Reader) (*http.Request, error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://agent"+path, body)
	if err != nil {
		return nil, fmt.Errorf("cannot build the request %s to the agent: %w", path, err)
	}
	return req, nil
}

func (c *Client) do(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	req, err := newRequest(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	return c.send(req)
}

func (c *Client) send(req *http.Request) (*http.Response, error) {
	path := req.URL.RequestURI()
	if c.fleet != nil {
		_ = c.fleet.LogIn(req.Context()) // the request then reports a failure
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
		// A board with an earlier release lacks the routes that were added since.
		resp.Body.Close()
		return nil, fromBoard(resp, problem.RemoteNoChanges.Refuses("the board's version of Muster does not support "+
			"the request "+path+" from another computer").Err())
	}
	if resp.StatusCode == http.StatusNotFound {
		// The handlers never respond with 404, so the agent does not have this route at all.
		resp.Body.Close()
		return nil, problem.AgentOutdated.Remedy().For(
			fmt.Errorf("the running agent is an older version of Muster and does not support %s (%s)", path, resp.Status))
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

// call sends a request, waits for the response as long as ctx allows, and decodes it. An error has the agent's own
// message, and wraps ErrRefused if the agent has refused the request.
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

// failure returns the error in the response to a request that the agent has not carried out.
func failure(resp *http.Response) error {
	why, err := io.ReadAll(io.LimitReader(resp.Body, maxRequest))
	if err != nil {
		return fmt.Errorf("cannot read the agent's response: %w", err)
	}
	text := strings.TrimSpace(string(why))
	if resp.StatusCode == http.StatusConflict {
		var fields *problem.Fields
		_ = json.Unmarshal([]byte(resp.Header.Get(refusalHeader)), &fields) // without it, the text is the whole refusal
		return fromBoard(resp, cmp.Or(fields.Refusal(text).Err(), ErrRefused))
	}
	var steps problem.Steps
	_ = json.Unmarshal([]byte(resp.Header.Get(stepsHeader)), &steps) // most errors have no steps
	return fromBoard(resp, advised(text, steps))
}

// advised rebuilds an error that has a remedy. It takes the error's text, which ends with the remedy, and the remedy's
// steps.
func advised(text string, steps problem.Steps) error {
	p := problem.Split(text, problem.Remedy{Steps: steps})
	return p.Remedy.For(errors.New(p.Fault))
}
