package postgresql

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"

	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
)

// Client talks to the service on this board.
type Client struct{ transport *http.Transport }

// NewClient returns a client. The service does not have to run yet.
func NewClient() Client {
	return Client{&http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socketPath)
	}}}
}

// send waits for as long as ctx allows.
func (c Client) send(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://postgresql"+path, body)
	if err != nil {
		return nil, err
	}
	response, err := c.transport.RoundTrip(request)
	if err != nil {
		return nil, fmt.Errorf("the service muster-postgresql does not answer: %w", err)
	}
	if response.StatusCode != http.StatusOK {
		return nil, failure(response)
	}
	return response, nil
}

func (c Client) call(ctx context.Context, method, path string, body []byte) (state State, err error) {
	response, err := c.send(ctx, method, path, bytes.NewReader(body))
	if err != nil {
		return state, err
	}
	defer response.Body.Close()
	return state, json.NewDecoder(http.MaxBytesReader(nil, response.Body, 64<<10)).Decode(&state)
}

func (c Client) ask(ctx context.Context, method, path string, body []byte) (State, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	return c.call(ctx, method, path, body)
}

// State returns the outcome of the service's last pass.
func (c Client) State(ctx context.Context) (State, error) {
	return c.ask(ctx, http.MethodGet, statePath, nil)
}

// Exchange tells the service about the fleet, and returns its state.
func (c Client) Exchange(ctx context.Context, fleet decision.Fleet) (State, error) {
	body, err := json.Marshal(fleet)
	if err != nil {
		return State{}, err
	}
	return c.ask(ctx, http.MethodPut, fleetPath, body)
}

// departureLimit covers a replica that has to become synchronous first, a checkpoint, and Patroni's shutdown.
const departureLimit = 90 * time.Second

// ErrAlone means that this board is the primary, and no replica could take over.
var ErrAlone = errors.New("no replica can take over from this board")

// HandOver moves this board's role to another, and stops PostgreSQL for two minutes or until [Client.Stay] is called.
func (c Client) HandOver(ctx context.Context) error {
	return c.awaitDeparture(ctx, http.MethodPut, departurePath)
}

// AwaitStop waits until PostgreSQL has stopped on a board that has left the fleet.
func (c Client) AwaitStop(ctx context.Context) error {
	return c.awaitDeparture(ctx, http.MethodGet, statePath)
}

func (c Client) awaitDeparture(ctx context.Context, method, path string) error {
	for end := time.Now().Add(departureLimit); time.Now().Before(end); {
		switch state, err := c.ask(ctx, method, path, nil); {
		case err != nil:
			return err
		case state.Departure == decision.Departed:
			return nil
		case state.Departure == decision.Alone:
			return ErrAlone
		}
		if !wake.Sleep(ctx, 200*time.Millisecond) {
			return ctx.Err()
		}
	}
	return fmt.Errorf("PostgreSQL has not stopped within %v", departureLimit)
}

// Stay takes a hand-over back.
func (c Client) Stay(ctx context.Context) error {
	_, err := c.ask(ctx, http.MethodDelete, departurePath, nil)
	return err
}
