package control

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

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

// releaseTime limits a request that frees something on the board.
const releaseTime = 5 * time.Second

// Call sends a request and returns its response. The error wraps ErrNoAgent if the agent does not respond, and
// ErrRefused if it refuses the request. Any other error of the agent has the agent's own message.
func (c *Client) Call[In, Out any](ctx context.Context, r Route[In, Out], in In) (out Out, err error) {
	values, body, err := r.encode(in)
	if err != nil {
		return out, err
	}
	return c.exchange[Out](ctx, r.route, values, body)
}

// Ask is Call for a route without arguments.
func (c *Client) Ask[Out any](ctx context.Context, r Route[None, Out]) (Out, error) {
	return c.Call(ctx, r, None{})
}

// Send is Call for a route without a result.
func (c *Client) Send[In any](ctx context.Context, r Route[In, None], in In) error {
	_, err := c.Call(ctx, r, in)
	return err
}

// Command is Call for a route that has neither.
func (c *Client) Command(ctx context.Context, r Command) error { return c.Send(ctx, r, None{}) }

// Status asks for [GetStatus], as nearly every command does.
func (c *Client) Status(ctx context.Context) (Status, error) { return c.Ask(ctx, GetStatus) }

// StatusForChange is like Status, for a caller that is about to change something. It does not fall back to the status
// socket, so it fails if the caller is only allowed to read.
func (c *Client) StatusForChange(ctx context.Context) (Status, error) {
	return c.Ask(ctx, Route[None, Status]{pattern: GetStatus.pattern})
}

// exchange is Call for a request that is already encoded.
func (c *Client) exchange[Out any](ctx context.Context, r route, values url.Values, body io.Reader) (out Out, err error) {
	if r.cleanup {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), releaseTime)
		defer cancel()
	}
	resp, err := c.request(ctx, r, values, body)
	if err != nil {
		return out, err
	}
	defer resp.Body.Close()
	if r.silent {
		return out, nil
	}
	return readJSON[Out](resp)
}

func readJSON[Out any](resp *http.Response) (out Out, err error) {
	if err := json.NewDecoder(resp.Body).Decode(&out); err != nil {
		return *new(Out), fmt.Errorf("cannot read the agent's response: %w", err)
	}
	return out, nil
}

// open is Call for a response that the caller reads and closes.
func (c *Client) open[In, Out any](ctx context.Context, r Route[In, Out], in In) (*http.Response, error) {
	values, body, err := r.encode(in)
	if err != nil {
		return nil, err
	}
	return c.request(ctx, r.route, values, body)
}

// request is open for a request that is already encoded.
func (c *Client) request(ctx context.Context, r route, values url.Values, body io.Reader) (*http.Response, error) {
	req, err := r.newRequest(ctx, values, body)
	if err != nil {
		return nil, err
	}
	return c.do(r, req, http.StatusOK)
}

// do returns the response to a request if it has the wanted status, and an error otherwise.
func (c *Client) do(r route, req *http.Request, want int) (*http.Response, error) {
	path, client := req.URL.RequestURI(), *c.http
	if r.waits || r.cleanup {
		client.Timeout = 0
	}
	if c.fleet != nil {
		_ = c.fleet.LogIn(req.Context()) // the request then reports a failure
	}
	resp, err := client.Do(req)
	if err != nil {
		if c.socket == "" {
			return nil, errors.Unwrap(err) // see NewRemoteClient
		}
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
			if errors.Is(err, fs.ErrPermission) {
				return nil, deniedError{c.socket}
			}
			return nil, fmt.Errorf("%w (%s: %w)", ErrNoAgent, c.socket, op.Err)
		}
		return nil, fmt.Errorf("the request %s to the agent failed: %w", path, err)
	}
	if resp.StatusCode == want {
		return resp, nil
	}
	defer resp.Body.Close()
	if c.socket == "" && (resp.StatusCode == http.StatusNotFound || resp.StatusCode == http.StatusMethodNotAllowed) {
		// A board with an earlier release lacks the routes that were added since.
		return nil, fromBoard(resp, problem.RemoteNoChanges.Refuses("the board's version of Muster does not support "+
			"the request "+path+" from another computer").Err())
	}
	if resp.StatusCode == http.StatusNotFound {
		// The handlers never respond with 404, so the agent does not have this route at all.
		return nil, problem.AgentOutdated.Remedy().For(
			fmt.Errorf("the running agent is an older version of Muster and does not support %s (%s)", path, resp.Status))
	}
	return nil, failure(resp)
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
	return fromBoard(resp, advised(cmp.Or(text, "the request to the agent failed: "+resp.Status), steps))
}

// advised rebuilds an error that has a remedy. It takes the error's text, which ends with the remedy, and the remedy's
// steps.
func advised(text string, steps problem.Steps) error {
	p := problem.Split(text, problem.Remedy{Steps: steps})
	return p.Remedy.For(errors.New(p.Fault))
}
