package remote

import (
	"context"
	"fmt"
	"slices"

	"muster/agent/control"
	"muster/cmd/agent/internal/via"
	"muster/profiles"
)

// heldBack reports whether a host is a name that has to wait until all addresses have failed: see [via.IsName].
func (f *Fleet) heldBack(host string) bool { return f.tunnel != nil && host != "" && via.IsName(host) }

// names are the last resort behind an ssh host: the seeds that are names, and the name of that host.
func (f *Fleet) names() (all []place) {
	for _, seed := range f.seeds() {
		if f.heldBack(seed.Host) {
			all = append(all, place(seed))
		}
	}
	return all
}

// searchByName looks for a board whose name is held back. That is sent only if no address answers, or if neither the
// fleet nor the memory has a board of that name.
func (f *Fleet) searchByName(ctx context.Context, name profiles.Seed) outcome {
	// The remembered address may belong to another board by now, so it only decides who is asked first.
	last := f.memory.named(name.Host)
	o := f.race(ctx, addresses(f.gossipPort(last.Address)...), f.fallbacks()...)
	if !o.at.IsValid() {
		byName := f.race(ctx, addresses(place(name)), addresses(f.names()...))
		byName.otherErrs = slices.Concat(o.failed, o.otherErrs, byName.otherErrs)
		return byName
	}
	listed := listedAs(name.Host, o.Boards)
	switch {
	case name.Port != f.profile.Discovery.GossipPort, listed.ID == "" && last.ID == "":
		return f.instead(ctx, o.contact, place(name), "")
	case listed.ID == o.board().ID:
		return outcome{contact: o.contact}
	case listed.Alive && f.gossipPort(listed.Address) != nil:
		return f.instead(ctx, o.contact, f.gossipPort(listed.Address)[0], listed.ID)
	}
	return outcome{contact: o.contact, failed: []error{fmt.Errorf("%s does not respond", name.Host)}}
}

// listedAs returns the board with a name or ID, or the zero value. A board that was replaced may still be listed under
// the name of its successor.
func listedAs(host string, boards []control.Whereabouts) (found control.Whereabouts) {
	for _, b := range boards {
		matches := memory{Boards: []remembered{{ID: b.ID, Name: b.Name}}}.named(host).ID != ""
		if matches && !found.Alive {
			found = b
		}
	}
	return found
}

// instead returns the board at a place, or else the one that has already answered. board is as in connect.
func (f *Fleet) instead(ctx context.Context, answered contact, at place, board string) outcome {
	c, err := f.probe(ctx, at, board)
	if err != nil {
		return outcome{contact: answered, failed: []error{err}}
	}
	return outcome{contact: c}
}
