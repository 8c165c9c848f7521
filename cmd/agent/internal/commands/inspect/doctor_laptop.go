package inspect

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"strings"
	"sync"
	"time"

	"muster/bootstrap/etcd"
)

// probeTimeout leaves room for TCP to repeat a lost SYN.
const probeTimeout = 2500 * time.Millisecond

// closedToLaptop probes the members' client ports for doctor.Diagnose. No board can test that path.
func (g *Group) closedToLaptop(ctx context.Context) map[netip.AddrPort]netip.Addr {
	access, _ := g.RemoteAccess(ctx) // the boards say why no member runs, and a probe can do without a certificate
	route := g.EtcdRoute()
	ctx, cancel := context.WithTimeout(ctx, route.Timeout(probeTimeout))
	defer cancel()
	var mu sync.Mutex
	var probes sync.WaitGroup
	closed := map[netip.AddrPort]netip.Addr{}
	for _, url := range access.Endpoints {
		_, host, _ := strings.Cut(url, "://")
		at, err := netip.ParseAddrPort(host)
		if err != nil {
			continue
		}
		probes.Go(func() {
			err := route.Knock(ctx, url, etcd.TLSFiles{CA: access.CA, Cert: access.Cert, Key: access.Key})
			if err == nil || errors.Is(err, etcd.ErrStalled) {
				return
			}
			var source netip.Addr // unknown behind an ssh host, because the boards see that host's address
			if route == nil {
				source = sourceFor(at)
			}
			mu.Lock()
			defer mu.Unlock()
			closed[at] = source
		})
	}
	probes.Wait()
	return closed
}

// sourceFor asks the routing table for this machine's address, and sends nothing.
func sourceFor(to netip.AddrPort) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(to))
	if err != nil {
		return netip.Addr{}
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}
