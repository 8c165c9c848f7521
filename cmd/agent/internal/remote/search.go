package remote

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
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
type source func(context.Context) ([]netip.AddrPort, error)

func addresses(at ...netip.AddrPort) source {
	return func(context.Context) ([]netip.AddrPort, error) { return at, nil }
}

func host(seed profiles.Seed) source {
	return func(ctx context.Context) (at []netip.AddrPort, err error) {
		ctx, cancel := context.WithTimeout(ctx, lookupTime)
		defer cancel()
		found, err := discovery.Lookup(ctx, seed.Host)
		if err != nil {
			return nil, fmt.Errorf("cannot resolve the host name %s", seed.Host)
		}
		for _, address := range found {
			at = append(at, netip.AddrPortFrom(address.Unmap(), uint16(seed.Port)))
		}
		return at, nil
	}
}

func beacons(cluster string) source {
	return func(ctx context.Context) ([]netip.AddrPort, error) {
		for range 2 { // Wi-Fi often loses multicast
			if found := discovery.Browse(ctx, cluster); len(found) > 0 {
				return found, nil
			}
		}
		return nil, errors.New("mDNS found no boards on this network")
	}
}

// fallbacks are the remembered addresses, the seeds and mDNS.
func (f *Fleet) fallbacks() []source {
	var known []netip.AddrPort
	for _, b := range f.memory.Boards {
		known = append(known, f.gossipPort(b.Address)...)
	}
	all := []source{addresses(known...)}
	for _, seed := range f.profile.Discovery.Seeds {
		all = append(all, host(seed))
	}
	if f.profile.Discovery.MDNS {
		all = append(all, beacons(f.profile.Cluster))
	}
	return all
}

// gossipPort returns the gossip port at an address, or nothing for a board without one.
func (f *Fleet) gossipPort(address string) []netip.AddrPort {
	ip, err := netip.ParseAddr(address)
	if err != nil {
		return nil
	}
	return []netip.AddrPort{netip.AddrPortFrom(ip, uint16(f.profile.Discovery.GossipPort))}
}

// search returns the preferred board, or else any other and why the preferred one failed.
func (f *Fleet) search(ctx context.Context, preferred source) (c contact, failed []error, err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()
	var other contact
	var otherErrs []error
	fallbacks := f.fallbacks()
	fallBack := sync.OnceFunc(func() { other, otherErrs = f.first(ctx, nil, fallbacks...) })
	defer time.AfterFunc(headStart, fallBack).Stop()
	if c, failed = f.first(ctx, nil, preferred); c.at.IsValid() {
		return c, nil, nil
	}
	fallBack() // or waits for the timer's call
	if !other.at.IsValid() {
		return contact{}, nil, notFound(f.profile.Cluster, append(failed, otherErrs...))
	}
	return other, failed, nil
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
