package control

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"

	"muster/internal/problem"
	"muster/internal/rollout"
)

// Following is a board's progress with signed upgrades and reboots, which the code calls signed requests.
type Following struct {
	Arch string `json:"arch"` // the board's architecture, as Debian names it
	// Package and Reboot are the serial numbers of the last signed upgrade and reboot that the board has followed, or 0
	// if there is none.
	Package int64 `json:"package"`
	Reboot  int64 `json:"reboot"`
	// Failures says why the fleet has stopped a signed upgrade or reboot, and Troubles says why this board cannot carry
	// one out. Both are indexed by the ID of the upgrade or reboot.
	Failures map[string]string `json:"failures,omitempty"`
	Troubles map[string]string `json:"troubles,omitempty"`
	// Remedies has the steps with which each text in Troubles ends.
	Remedies map[string]problem.Remedy `json:"remedies,omitempty"`
	// Newest has the newest signed upgrade and the newest signed reboot that the board has heard of.
	Newest []SignedRollout `json:"newest,omitempty"`
}

// SignedRollout identifies a signed upgrade or reboot.
type SignedRollout struct {
	ID      string       `json:"id"`
	Kind    rollout.Kind `json:"kind"`
	Serial  int64        `json:"serial"`
	Version string       `json:"version,omitempty"` // the new version, for an upgrade
}

// HandleStartSigned serves [Client.StartSigned]. start gets a file that `agent rollout sign` has written.
func (s *Server) HandleStartSigned(start func(context.Context, io.Reader) error) {
	s.receiveFile(startSigned, func(w http.ResponseWriter, r *http.Request) {
		err := start(r.Context(), r.Body)
		// Read the rest of the body, because a client that is still sending would see a broken pipe instead of the
		// response.
		_, _ = io.Copy(io.Discard, r.Body)
		reply(w, None{}, err)
	})
}

// StartSigned sends a signed upgrade with its packages, or a signed reboot, to the fleet and starts its rollout.
// It sends the file as [Client.HoldSnapshot] does.
func (c *Client) StartSigned(ctx context.Context, bundle io.Reader) error {
	mayHaveArrived := false
	return c.sendFile(ctx, bundle, func(ctx context.Context, query url.Values, body io.Reader) error {
		_, err := c.exchange[None](ctx, startSigned, query, body)
		if mayHaveArrived && problem.Refused(err).Remedy.Cause == problem.SignedRepeated.Code {
			return nil // only the response to the earlier attempt was lost
		}
		mayHaveArrived = mayHaveArrived || errors.Is(err, ErrLost)
		return err
	})
}
