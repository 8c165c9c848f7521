package remote

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/release"
)

// objection refuses a board whose version is too old for changes from this one. It might misunderstand them.
func (f *Fleet) objection(ctx context.Context, c contact) error {
	if !f.config.Changes || f.target.ID != "" {
		return nil
	}
	if version := f.statusOf(ctx, c).Board.Version; release.TooOld(version) {
		return problem.RemoteTooOld.Refuses(fmt.Sprintf("%s runs Muster %s, but this program sends changes only to "+
			"boards with %s or later", c.board().Name, version, release.Oldest)).Err()
	}
	return nil
}

// byVersion returns c, unless another board runs the version that the command prefers, and is no worse otherwise.
func (f *Fleet) byVersion(ctx context.Context, c contact) contact {
	if f.config.Version == "" || f.config.Stored || f.target.ID != "" {
		return c
	}
	status := f.statusOf(ctx, c)
	if status.Board.Version == f.config.Version {
		return c
	}
	preferred := map[string]bool{} // by board ID
	for _, b := range status.Boards {
		preferred[b.ID] = b.Alive && b.Version != nil && *b.Version == f.config.Version
	}
	other, found := f.asCapable(ctx, c, func(id string) bool { return preferred[id] })
	if !found {
		return c
	}
	f.config.Notify(fmt.Sprintf("%s runs Muster %s, asking %s instead", c.board().Name, status.Board.Version,
		other.board().Name))
	return other
}

// statusOf asks a board for its status, because its directory has no versions. The status is empty if that fails: the
// command's own requests report a board that does not answer.
func (f *Fleet) statusOf(ctx context.Context, c contact) control.Status {
	status, err := control.NewRemoteClient(oneBoard{f, c}).Status(ctx)
	if err != nil {
		return control.Status{}
	}
	return status
}

// asCapable looks among the boards with a fitting ID for one that can carry out whatever c can.
func (f *Fleet) asCapable(ctx context.Context, c contact, fits func(id string) bool) (contact, bool) {
	var at []place
	for _, b := range c.Boards[1:] {
		if fits(b.ID) {
			at = append(at, f.gossipPort(b.Address)...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, f.Allow(dialTime+handshakeTime))
	defer cancel()
	other, _ := f.first(ctx, func(o contact) error {
		if !fits(o.board().ID) || !o.matches(c) {
			return errors.New("that board is a worse place for the command")
		}
		return nil
	}, addresses(at...))
	return other, other.at.IsValid()
}

// matches reports whether c is as fit for a command as another board. A command never moves to another cluster.
func (c contact) matches(other contact) bool {
	return c.canStore() && (other.Cluster == "" || c.Cluster == other.Cluster) && (c.Quorum || !other.Quorum)
}

// oneBoard is the transport for reads from a board that is not chosen yet.
type oneBoard struct {
	fleet *Fleet
	contact
}

func (b oneBoard) RoundTrip(req *http.Request) (*http.Response, error) {
	return b.fleet.request(req.Context(), b.at, b.board().ID, req)
}
