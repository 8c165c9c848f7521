package proxy

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"muster/discovery"
)

const lookupTime = 3 * time.Second

// search calls found, concurrently, with each client port at which a member may be.
func search(ctx context.Context, cert *Certificate, seeds, remembered []string, found func(at string)) {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	var lookups sync.WaitGroup
	defer lookups.Wait()
	known := slices.Concat(remembered, cert.addresses())
	_, usualPort, _ := net.SplitHostPort(known[0]) // all boards of a fleet have the same
	try := func(ip netip.Addr, port string) { found(net.JoinHostPort(ip.Unmap().String(), port)) }
	for _, at := range append(known, seeds...) {
		host, port, err := net.SplitHostPort(at)
		if err != nil {
			host, port = at, usualPort
		}
		lookups.Go(func() {
			ips, _ := discovery.Lookup(ctx, host) // the next search tries again
			for _, ip := range ips {
				try(ip, port)
			}
		})
	}
	for _, board := range discovery.Browse(ctx, cert.leaf.Issuer.CommonName) {
		try(board.Addr(), usualPort)
	}
}
