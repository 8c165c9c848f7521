package discovery

import (
	"errors"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"
)

// addressProbeEvery is the timeout of one probe of a lost address, and the pause before the next.
const addressProbeEvery = 300 * time.Millisecond

// KnockAt lets the watch find out whether another machine has got this board's lost address, by connecting to a TCP
// port there. Firewalls must let the port pass between boards. Nothing need listen on it.
func (w *AddressWatch) KnockAt(port uint16) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.probeAddress = func(at netip.Addr) bool { return answers(netip.Addr{}, netip.AddrPortFrom(at, port)) }
}

// answers reports whether a machine accepts or refuses a connection. from may be zero.
func answers(from netip.Addr, at netip.AddrPort) bool {
	d := net.Dialer{Timeout: addressProbeEvery}
	if from.IsValid() {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(from, 0))
	}
	conn, err := d.Dial("tcp", at.String())
	if err == nil {
		_ = conn.Close()
	}
	return err == nil || errors.Is(err, syscall.ECONNREFUSED)
}

// mayHaveSwapped reports whether the board has one of the others' addresses and not its own. An own address on a link
// that is down still counts, because the board itself would answer there.
func (v Network) mayHaveSwapped(own netip.Addr, others []netip.Addr) bool {
	return !slices.ContainsFunc(v.Addrs, func(a Addr) bool { return a.Prefix.Addr() == own }) &&
		slices.ContainsFunc(v.usable(), func(a Addr) bool { return slices.Contains(others, a.Prefix.Addr()) })
}
