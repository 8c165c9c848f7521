package remote

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"muster/discovery"
	"muster/profiles"
)

const (
	// headStart is how long the preferred board has before others are tried beside it.
	headStart = 700 * time.Millisecond
	// stagger spaces the attempts of one source, so that a large fleet is not asked all at once.
	stagger    = 25 * time.Millisecond
	lookupTime = 3 * time.Second
	searchTime = 15 * time.Second
)

// source gives addresses at which boards may be.
type source func(context.Context) ([]place, error)

func addresses(at ...place) source {
	return func(context.Context) ([]place, error) { return at, nil }
}

// host resolves a name, unless the ssh host has to do that.
func (f *Fleet) host(seed profiles.Seed) source {
	if f.tunnel != nil {
		return addresses(place(seed))
	}
	return func(ctx context.Context) (at []place, err error) {
		ctx, cancel := context.WithTimeout(ctx, lookupTime)
		defer cancel()
		found, err := discovery.Lookup(ctx, seed.Host)
		if err != nil {
			return nil, fmt.Errorf("cannot resolve the host name %s", seed.Host)
		}
		for _, address := range found {
			at = append(at, place{Host: address.Unmap().String(), Port: seed.Port})
		}
		return at, nil
	}
}

func beacons(cluster string) source {
	return func(ctx context.Context) (at []place, err error) {
		for range 2 { // Wi-Fi often loses multicast
			for _, found := range discovery.Browse(ctx, cluster) {
				at = append(at, placeOf(found))
			}
			if len(at) > 0 {
				return at, nil
			}
		}
		return nil, errors.New("mDNS found no boards on this network")
	}
}

// seeds are those of the profile, and the ssh host in case it is a board.
func (f *Fleet) seeds() []profiles.Seed {
	seeds := f.profile.Discovery.Seeds
	if f.tunnel == nil || f.tunnel.HostName() == "" {
		return seeds
	}
	return append(slices.Clip(seeds), profiles.Seed{Host: f.tunnel.HostName(), Port: f.profile.Discovery.GossipPort})
}

// fallbacks are the remembered addresses, the seeds that are not held back, and mDNS or else the ssh host itself.
func (f *Fleet) fallbacks() []source {
	var known []place
	for _, b := range f.memory.Boards {
		known = append(known, f.gossipPort(b.Address)...)
	}
	all := []source{addresses(known...), addresses(f.suggested...)}
	for _, seed := range f.seeds() {
		if !f.heldBack(seed.Host) {
			all = append(all, f.host(seed))
		}
	}
	switch {
	case f.tunnel != nil && f.profile.Page.IsValid():
		all = append(all, f.addressOfHost)
	case f.tunnel == nil && f.profile.Discovery.MDNS:
		all = append(all, beacons(f.profile.Cluster))
	}
	return all
}

// Suggest adds the address of a board to those that a search tries.
func (f *Fleet) Suggest(address string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.suggested = append(f.suggested, f.gossipPort(address)...)
}

// gossipPort returns the gossip port at an address, or nothing for a board without one.
func (f *Fleet) gossipPort(address string) []place {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return nil
	}
	return []place{{Host: ip.String(), Port: f.profile.Discovery.GossipPort}}
}

// outcome is the result of a search. Its contact is zero if no board has answered.
type outcome struct {
	contact
	failed    []error // why the preferred board has not answered
	otherErrs []error // why others have not
}

// search returns the preferred board, or else any other and why the preferred one failed.
func (f *Fleet) search(ctx context.Context, preferred source) (c contact, failed []error, err error) {
	if err := f.LogIn(ctx); err != nil {
		return contact{}, nil, err
	}
	var o outcome
	if !f.current.at.IsValid() && f.heldBack(f.config.Board.Host) {
		o = f.searchByName(ctx, f.config.Board)
	} else if o = f.race(ctx, preferred, f.fallbacks()...); !o.at.IsValid() {
		byName := f.race(ctx, addresses(), addresses(f.names()...))
		o.contact, o.otherErrs = byName.contact, append(o.otherErrs, byName.otherErrs...)
	}
	if !o.at.IsValid() {
		return contact{}, nil, f.notFound(append(o.failed, o.otherErrs...))
	}
	return o.contact, o.failed, nil
}

// race gives the preferred board a head start, and waits for it even if another has answered.
func (f *Fleet) race(ctx context.Context, preferred source, others ...source) outcome {
	ctx, cancel := context.WithTimeout(ctx, f.Allow(searchTime))
	defer cancel()
	var o outcome
	fallBack := sync.OnceFunc(func() { o.contact, o.otherErrs = f.first(ctx, nil, others...) })
	defer time.AfterFunc(headStart, fallBack).Stop()
	c, failed := f.first(ctx, nil, preferred)
	if c.at.IsValid() {
		return outcome{contact: c}
	}
	fallBack() // or waits for the timer's call
	o.failed = failed
	return o
}

// first returns the first board of the fleet that answers, or why none did. objection may be nil.
func (f *Fleet) first(ctx context.Context, objection func(contact) error,
	sources ...source) (found contact, errs []error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var mu sync.Mutex
	note := func(c contact, err error) {
		mu.Lock()
		defer mu.Unlock()
		if err == nil && objection != nil {
			err = objection(c)
		}
		if err != nil {
			errs = append(errs, err)
		} else if !found.at.IsValid() {
			found = c
			cancel()
		}
	}
	var tried sync.Map
	var trying sync.WaitGroup
	for _, list := range sources {
		trying.Go(func() {
			all, err := list(ctx)
			if err != nil {
				note(contact{}, err)
			}
			for _, at := range all {
				if _, again := tried.LoadOrStore(at, true); !again && ctx.Err() == nil {
					trying.Go(func() { note(f.probe(ctx, at, "")) })
					time.Sleep(stagger)
				}
			}
		})
	}
	trying.Wait()
	return found, errs
}
