package remote

import (
	"cmp"
	"context"

	"muster/agent/control"
)

// BoardOrAny returns the board that the owner has named, even if only another one answers. Without a name, it returns
// the one that answers. The ID is "" if the fleet has no board of that name.
func (f *Fleet) BoardOrAny(ctx context.Context) (control.Whereabouts, error) {
	c, err := f.contact(ctx, false)
	if err != nil || f.config.Board.Host == "" {
		return c.board(), err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// The fleet's present names come first, because a remembered name may have passed to another board.
	id := cmp.Or(memory{}.with(c.Boards).named(f.config.Board.Host).ID, f.home)
	for _, b := range c.Boards {
		if b.ID == id {
			return b, nil
		}
	}
	return control.Whereabouts{}, nil
}
