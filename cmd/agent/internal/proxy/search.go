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

// knownPorts returns the client ports in the memory and the directory, and those of the seeds.
func knownPorts(cert *Certificate, seeds, remembered []string) []string {
	known := slices.Concat(remembered, cert.addresses())
	_, usualPort, _ := net.SplitHostPort(known[0]) // all boards of a fleet have the same
	for _, at := range seeds {
		if _, _, err := net.SplitHostPort(at); err != nil {
			at = net.JoinHostPort(at, usualPort)
		}
		known = append(known, at)
	}
	return known
}

// search calls found, concurrently, with each client port on this network at which a member may be.
func search(ctx context.Context, cert *Certificate, known []string, found func(at string)) {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	var lookups sync.WaitGroup
	defer lookups.Wait()
	_, usualPort, _ := net.SplitHostPort(known[0])
	try := func(ip netip.Addr, port string) { found(net.JoinHostPort(ip.Unmap().String(), port)) }
	for _, at := range known {
		host, port, _ := net.SplitHostPort(at)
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
