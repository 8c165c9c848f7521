package remote

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/spelling"
	"muster/profiles"
)

// Named returns the board of Config.Board for a command that acts on it, even if another board answers. byAddress
// reports that its ID may not be enough to find it, because of a twin.
func (f *Fleet) Named(ctx context.Context) (board control.Whereabouts, byAddress bool, err error) {
	c, err := f.contact(ctx, false)
	if err != nil {
		return board, false, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	board, err = named(f.config.Board.Host, c.Boards, f.direct == c.at)
	unseen := f.direct != c.at && board.Address == f.config.Board.Host // the directory may list only one of two twins
	return board, unseen || slices.ContainsFunc(c.Boards, func(b control.Whereabouts) bool {
		return b.ID == board.ID && b.Address != board.Address && b.Alive
	}), err
}

// named picks a board from a directory. direct says that the first of them has answered at that host. The cache does not
// count, because an old name or address may belong to another board by now.
func named(host string, boards []control.Whereabouts, direct bool) (control.Whereabouts, error) {
	_, notAddress := netip.ParseAddr(host)
	if direct && notAddress == nil {
		return boards[0], nil
	}
	name := strings.TrimSuffix(strings.ToLower(host), ".local")
	var exact, numbered []control.Whereabouts
	var names []string
	for _, b := range boards {
		names = append(names, b.Name)
		// Boards that share a host name are listed with the start of their IDs.
		suffix, shared := strings.CutPrefix(strings.ToLower(b.Name), name+"-")
		switch {
		case b.ID == name, strings.EqualFold(b.Name, name), b.Address == host:
			exact = append(exact, b)
		case shared && len(suffix) >= 4 && strings.HasPrefix(b.ID, suffix):
			numbered = append(numbered, b)
		}
	}
	if notAddress == nil && slices.ContainsFunc(exact, func(b control.Whereabouts) bool { return b.Alive }) {
		exact = slices.DeleteFunc(exact, func(b control.Whereabouts) bool { return !b.Alive }) // its address was reused
	}
	switch {
	case len(exact) == 1:
		return exact[0], nil
	case len(exact)+len(numbered) > 0:
		var places []string
		for _, b := range append(exact, numbered...) {
			places = append(places, b.Name+" at "+b.Address)
		}
		return control.Whereabouts{}, problem.ActionAmbiguous.Refuses(fmt.Sprintf("%s does not identify one board. It "+
			"may mean %s", host, strings.Join(places, " or "))).Err()
	case direct:
		return boards[0], nil
	}
	return control.Whereabouts{}, problem.ActionUnknownBoard.Refuses(fmt.Sprintf("cannot find a board named %q%s", host,
		spelling.Suggest(host, names))).Err()
}

// UseAnyBoard lets the next request go to any suitable board, after the named one has left the fleet.
func (f *Fleet) UseAnyBoard() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.config.Board, f.home, f.target, f.located = profiles.Seed{}, "", control.Whereabouts{}, time.Time{}
}
