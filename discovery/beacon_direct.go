package discovery

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"

	"github.com/miekg/dns"
)

// A board that cannot join others may have been off while their secret was changed. Their beacons tell, but multicast
// does not reach every network, and a profile may do without it. So such a board asks each of them for its beacon, at
// the port where it gossips. The question stands behind the cluster's name, as gossip does, and gets no answer without
// it.

// directPadding makes a question longer than its answer: nobody can have boards flood another address.
const directPadding = 1100

// directQuestion is the question as it travels.
func directQuestion(cluster string) ([]byte, error) {
	m := new(dns.Msg).SetQuestion(beaconName, dns.TypePTR)
	m.Id, m.RecursionDesired = 0, false // its first byte tells it from gossip
	m.Extra = []dns.RR{&dns.OPT{Hdr: dns.RR_Header{Name: ".", Rrtype: dns.TypeOPT},
		Option: []dns.EDNS0{&dns.EDNS0_PADDING{Padding: make([]byte, directPadding)}}}} // RFC 7830
	b, err := m.Pack()
	if err != nil {
		return nil, fmt.Errorf("cannot encode the mDNS query: %w", err)
	}
	return append(append([]byte{labelMagic, byte(len(cluster))}, cluster...), b...), nil
}

// directMost is the size of the longest datagram that is read as a question.
const directMost = 1500

// directIn is the question that a datagram to the gossip port holds; nil: it holds none. More than one in a message
// would cost more to answer than to send.
func directIn(b []byte, cluster string) []byte {
	rest, why := cutLabel(b, cluster)
	if why != "" || len(b) > directMost || !bytes.HasPrefix(rest, []byte{0, 0}) || len(rest) < 12 ||
		binary.BigEndian.Uint16(rest[4:]) != 1 {
		return nil
	}
	return rest
}

// ask asks one board for its beacon. source is the address from which that board saw the question come; zero: unknown.
func (b *beacons) ask(ctx context.Context, at netip.AddrPort) (source netip.Addr, err error) {
	question, err := directQuestion(b.config.Cluster)
	if err != nil {
		return source, err
	}
	b.asking()
	err = b.port.exchange(ctx, at, [][]byte{question}, func(m *dns.Msg, _ netip.Addr) bool {
		for _, a := range readBeacons(m, b.now()) {
			if a.Address == at.Addr() {
				b.keep(a.ReceivedBeacon)
			}
		}
		source = addressIn(m, sourceName)
		return false
	})
	if err != nil {
		return source, fmt.Errorf("cannot send an mDNS query to %s: %w", at, err)
	}
	return source, nil
}
