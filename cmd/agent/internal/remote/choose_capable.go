package remote

import (
	"context"
	"errors"
	"fmt"
)

// capable returns c, unless the command would probably fail there and another board can do better. If none can, the
// command goes to c all the same, because some commands work without a disk or a quorum.
func (f *Fleet) capable(ctx context.Context, c contact) contact {
	if !f.config.Changes || f.config.Stored || f.target.ID != "" || c.Quorum && c.canStore() {
		return c
	}
	var at []place
	for _, b := range c.Boards[1:] {
		if b.Alive {
			at = append(at, f.gossipPort(b.Address)...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, f.Allow(dialTime+handshakeTime))
	defer cancel()
	other, _ := f.first(ctx, func(o contact) error {
		if !o.outdoes(c) {
			return errors.New("that board cannot handle the command either")
		}
		return nil
	}, addresses(at...))
	if !other.at.IsValid() {
		return c
	}
	trouble := "cannot reach a quorum"
	if c.BadDisk {
		trouble = "has a full or failing disk"
	} else if c.Left {
		trouble = "has left the fleet"
	}
	f.config.Notify(fmt.Sprintf("%s %s, asking %s instead", c.board().Name, trouble, other.board().Name))
	return other
}

// outdoes reports whether c can carry out more than a troubled board. A command never moves to another cluster.
func (c contact) outdoes(troubled contact) bool {
	return c.canStore() && (troubled.Cluster == "" || c.Cluster == troubled.Cluster) &&
		(c.Quorum || !troubled.canStore() && !troubled.Quorum)
}

// canStore reports whether the board is a good place for what a command leaves behind, such as the undo of a restore.
func (c contact) canStore() bool { return !c.BadDisk && !c.Left }
