package remote

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"

	"muster/agent/control"
)

// byVersion returns c, unless another board runs a version that the command prefers, and is no worse otherwise. The
// versions come from the status, because the directory of a released board does not have them.
func (f *Fleet) byVersion(ctx context.Context, c contact) contact {
	if f.config.RankVersion == nil || f.config.Stored || f.target.ID != "" {
		return c
	}
	status, err := control.NewRemoteClient(oneBoard{f, c}).Status(ctx)
	if err != nil {
		return c // the command's own requests report a board that does not answer
	}
	own, best := f.config.RankVersion(status.Board.Version), 0
	ranks := map[string]int{} // by board ID
	for _, b := range status.Boards {
		if b.Alive && b.Version != nil {
			ranks[b.ID] = f.config.RankVersion(*b.Version)
			best = max(best, ranks[b.ID])
		}
	}
	for rank := best; rank > own; rank-- {
		if other, found := f.asCapable(ctx, c, func(id string) bool { return ranks[id] == rank }); found {
			f.config.Notify(fmt.Sprintf("%s runs Muster %s, asking %s instead", c.board().Name, status.Board.Version,
				other.board().Name))
			return other
		}
	}
	return c
}

// asCapable looks among the boards with a fitting ID for one that can carry out whatever c can.
func (f *Fleet) asCapable(ctx context.Context, c contact, fits func(id string) bool) (contact, bool) {
	var at []netip.AddrPort
	for _, b := range c.Boards[1:] {
		if fits(b.ID) {
			at = append(at, f.gossipPort(b.Address)...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTime+handshakeTime)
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
	return c.Orders && c.canStore() && (other.Cluster == "" || c.Cluster == other.Cluster) && (c.Quorum || !other.Quorum)
}

// oneBoard is the transport for reads from a board that is not chosen yet.
type oneBoard struct {
	fleet *Fleet
	contact
}

func (b oneBoard) RoundTrip(req *http.Request) (*http.Response, error) {
	return b.fleet.request(req.Context(), b.at, b.board().ID, req)
}
