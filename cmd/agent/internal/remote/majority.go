package remote

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
)

// majority returns c, unless its board misses half of the fleet and one of those boards sees more. Otherwise a board
// behind a broken switch would get every command, for having answered the last one.
func (f *Fleet) majority(ctx context.Context, c contact) contact {
	var missed []netip.AddrPort
	for _, b := range c.Boards {
		if !b.Alive {
			missed = append(missed, f.gossipPort(b.Address)...)
		}
	}
	if len(missed) < c.alive() {
		return c
	}
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	other, _ := f.first(ctx, func(o contact) error {
		if o.alive() <= c.alive() {
			return errors.New("it sees no more boards")
		}
		return f.objection(o)
	}, addresses(missed...))
	if !other.at.IsValid() {
		return c
	}
	f.config.Notify(fmt.Sprintf("%s is cut off from other boards; asking %s", c.board().Name, other.board().Name))
	return other
}

// alive counts the boards that this contact sees.
func (c contact) alive() (n int) {
	for _, b := range c.Boards {
		if b.Alive {
			n++
		}
	}
	return n
}
