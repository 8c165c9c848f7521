package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"muster/agent/control"
)

// bySource returns c, unless it lacks the snapshot that the command reads and another board of its cluster has it.
// The board that listed the name need not be the first to answer the next command.
func (f *Fleet) bySource(ctx context.Context, c contact) contact {
	if f.config.Source == "" || f.target.ID != "" {
		return c
	}
	if stores, err := f.storesSource(ctx, c); stores || err != nil {
		return c // the command's own requests report a board that does not answer
	}
	var at []place
	for _, b := range c.Boards[1:] {
		if b.Alive {
			at = append(at, f.gossipPort(b.Address)...)
		}
	}
	ctx, cancel := context.WithTimeout(ctx, requestTime)
	defer cancel()
	other, _ := f.first(ctx, func(o contact) error {
		if o.Cluster != c.Cluster {
			return errors.New("that board cannot run the command for this cluster")
		}
		if stores, _ := f.storesSource(ctx, o); !stores {
			return errors.New("that board does not have the source either")
		}
		return nil
	}, addresses(at...))
	if !other.at.IsValid() {
		return c
	}
	f.config.Notify(fmt.Sprintf("%s does not have %s, asking %s instead", c.board().Name, f.config.Source,
		other.board().Name))
	return other
}

func (f *Fleet) storesSource(ctx context.Context, c contact) (bool, error) {
	list, err := control.NewRemoteClient(oneBoard{f, c}).Ask(ctx, control.GetSnapshots)
	return slices.ContainsFunc(list.Here, func(s control.Snapshot) bool { return s.Name == f.config.Source }), err
}
