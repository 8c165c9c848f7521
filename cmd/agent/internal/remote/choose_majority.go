package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/internal/problem"
)

// majority returns c, unless its board has no quorum and misses a board that has one, or that sees more of the fleet.
// Otherwise a board behind a broken switch would get every command, for having answered the last one.
func (f *Fleet) majority(ctx context.Context, c contact) contact {
	if c.Quorum {
		return c
	}
	other, found := f.elsewhere(ctx, c, func(o contact) bool {
		return (o.Quorum || o.alive() > c.alive()) && f.objection(ctx, o) == nil
	})
	if !found {
		return c
	}
	f.config.Notify(fmt.Sprintf("%s is cut off from other boards, asking %s instead", c.board().Name,
		other.board().Name))
	return other
}

// NoQuorumElsewhere refuses a recovery if a quorum answers a board that the asked one misses. The recovery would make a
// second cluster beside one that works.
func (f *Fleet) NoQuorumElsewhere(ctx context.Context) error {
	c, err := f.contact(ctx, false)
	if err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	// If the same quorum answers both boards, only gossip is behind, and the asked board can judge the request itself.
	separate := func(o contact) bool { return o.Quorum && (!c.Quorum || o.Cluster != c.Cluster) }
	if other, found := f.elsewhere(ctx, c, separate); found {
		return problem.QuorumElsewhere.Refuses(fmt.Sprintf("%s is online and has a quorum, but %s is not in contact with it",
			other.board().Name, c.board().Name)).Err()
	}
	return nil
}

// beyond returns the board with this ID if c misses it and it answers this machine, and else c.
func (f *Fleet) beyond(ctx context.Context, c contact, id string) contact {
	if at := f.gossipPort(f.memory.with(c.Boards).byID(id).Address); at != nil && !c.listed(id).Alive {
		if other, err := f.probe(ctx, at[0], id); err == nil {
			return other
		}
	}
	return c
}

// elsewhere looks for a board that suits, among those that c misses.
func (f *Fleet) elsewhere(ctx context.Context, c contact, suits func(contact) bool) (contact, bool) {
	var at []place
	for _, b := range f.memory.with(c.Boards).Boards {
		if listed := c.listed(b.ID); !listed.Alive {
			at = slices.Concat(at, f.gossipPort(listed.Address), f.gossipPort(b.Address))
		}
	}
	ctx, cancel := context.WithTimeout(ctx, f.Allow(dialTime))
	defer cancel()
	other, _ := f.first(ctx, func(o contact) error {
		if !c.misses(o) || !suits(o) {
			return errors.New("that board is not better connected to the fleet")
		}
		return nil
	}, addresses(at...))
	return other, other.at.IsValid()
}

// misses reports whether o belongs with c and is out of its sight. After a restart a board lists only those that it has
// met since, so the cluster tells: a spare board on which a backup is tried has another one, or none.
func (c contact) misses(o contact) bool {
	b := c.listed(o.board().ID)
	return !b.Alive && (b.ID != "" || c.Cluster != "" && c.Cluster == o.Cluster)
}

// listed returns this contact's entry for a board, or the zero value.
func (c contact) listed(id string) control.Whereabouts {
	if i := slices.IndexFunc(c.Boards, func(b control.Whereabouts) bool { return b.ID == id }); i >= 0 {
		return c.Boards[i]
	}
	return control.Whereabouts{}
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
