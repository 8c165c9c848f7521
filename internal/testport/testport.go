// Package testport gives each test its own unused loopback addresses, so that parallel tests never compete for a port.
package testport

import (
	"net/netip"
	"os"
	"sync/atomic"
)

var taken atomic.Uint32

// Next returns an address that no other test gets. A port that the kernel calls free would not do: it may give the same
// one again, also to another process, before the test binds it. So the host is this process's own, and the port lies
// below the kernel's range.
func Next() netip.AddrPort {
	pid := os.Getpid()
	host := netip.AddrFrom4([4]byte{127, byte(128 + pid>>16), byte(pid >> 8), byte(pid)})
	return netip.AddrPortFrom(host, uint16(20_000+taken.Add(1)%10_000))
}
