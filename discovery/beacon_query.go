package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"muster/internal/quote"
)

// The client of hashicorp/mdns v1.0.7 joins the multicast group on "the default
// interface" (client.go, newClient), which fails without a default route, so on
// just the lonely switch where beacons matter most; it also goes on writing to the
// entries that it has handed out. Asking takes one socket: by RFC 6762, section
// 6.7, a question from another port than 5353 is answered to that port directly.

const (
	beaconName    = beaconService + ".local."
	mdnsPort      = 5353
	maxAnswers    = 1024 // datagrams read per query
	maxAnswerSize = 9000 // RFC 6762, section 17
)

type beaconAnswer struct {
	ReceivedBeacon
	port int
}

// query asks once on each IP version that the interface has.
func (b *beacons) query(ctx context.Context, ifi *net.Interface, v4, v6 bool) error {
	var wg sync.WaitGroup
	errs := [2]error{errors.New("no address on the interface"), errors.New("no address on the interface")}
	for i, on := range []bool{v4, v6} {
		if on {
			wg.Go(func() { errs[i] = b.queryVersion(ctx, ifi, i == 1) })
		}
	}
	wg.Wait()
	if errs[0] != nil && errs[1] != nil && ctx.Err() == nil {
		return fmt.Errorf("cannot send an mDNS query: IPv4: %w; IPv6: %w", errs[0], errs[1])
	}
	return nil
}

func (b *beacons) queryVersion(ctx context.Context, ifi *net.Interface, six bool) error {
	return askMulticast(ctx, b.port, ifi, six, beaconName, []uint16{dns.TypePTR},
		func(m *dns.Msg, from netip.Addr) bool {
			for _, a := range readBeacons(m, b.now()) {
				// A board answers from the address that it shows. Whoever shows another one is a board
				// with several, which is found by its other beacon or by gossip, or makes boards up.
				if a.Address == from {
					b.note(a.ReceivedBeacon, a.port)
				}
			}
			return true
		})
}

// askMulticast asks for records of a name on one IP version and hands over each answer that comes
// within queryTime, until more returns false.
func askMulticast(ctx context.Context, port *queryPort, ifi *net.Interface, six bool, name string, types []uint16,
	more func(m *dns.Msg, from netip.Addr) bool) error {
	var queries [][]byte
	for _, t := range types {
		question := new(dns.Msg).SetQuestion(name, t)
		question.Id, question.RecursionDesired = 0, false
		out, err := question.Pack()
		if err != nil {
			return err
		}
		queries = append(queries, out)
	}
	network := "udp4"
	if six {
		network = "udp6"
	}
	if port == nil || port.address().Is6() != six {
		// There is no gossip socket of this IP version. Replies to a random port are still of use without a firewall.
		conn, err := net.ListenUDP(network, nil)
		if err != nil {
			return err
		}
		var closePort func()
		port, closePort = ownQueryPort(conn)
		defer closePort()
	}
	var err error
	if six {
		err = ipv6.NewPacketConn(port.conn).SetMulticastInterface(ifi)
	} else {
		err = ipv4.NewPacketConn(port.conn).SetMulticastInterface(ifi)
	}
	if err != nil {
		return err
	}
	return port.exchange(ctx, netip.AddrPortFrom(mdnsGroup(six).WithZone(ifi.Name), mdnsPort), queries, more)
}

func mdnsGroup(six bool) netip.Addr {
	if six {
		return netip.MustParseAddr("ff02::fb")
	}
	return netip.MustParseAddr("224.0.0.251")
}

// readBeacons takes the boards out of an answer; all of it is anybody's word.
func readBeacons(m *dns.Msg, now time.Time) []beaconAnswer {
	hosts := make(map[string]netip.Addr)
	texts := make(map[string]map[string]string)
	var services []*dns.SRV
	for _, rr := range append(m.Answer, m.Extra...) {
		name := rr.Header().Name
		switch rr := rr.(type) {
		case *dns.A:
			if a, ok := netip.AddrFromSlice(rr.A); ok {
				hosts[name] = a.Unmap()
			}
		case *dns.AAAA:
			if a, ok := netip.AddrFromSlice(rr.AAAA); ok && !hosts[name].Is4() {
				hosts[name] = a.Unmap()
			}
		case *dns.TXT:
			texts[name] = textFields(rr.Txt)
		case *dns.SRV:
			services = append(services, rr)
		}
	}
	var out []beaconAnswer
	for _, s := range services {
		board, ok := strings.CutSuffix(s.Hdr.Name, "."+beaconName)
		text, address := texts[s.Hdr.Name], hosts[s.Target]
		port, err := strconv.Atoi(text["p"])
		if !ok || !isBoardID(board) || err != nil || port < 1 || port > 65535 ||
			text["v"] != beaconVersion || !plausible(address) {
			continue
		}
		out = append(out, beaconAnswer{port: port,
			Cluster: text["c"], Fingerprint: text["f"], Board: board, Name: quote.Cut(text["n"], maxBeaconField),
			Address: address, Seen: now, Replaced: readReplaced(text)})
	}
	return out
}

// textFields reads "key=value" strings. dns.TXT escapes what is not printable as
// \DDD, which is left as it is: names of boards are for reading only.
func textFields(fields []string) map[string]string {
	out := make(map[string]string)
	for _, f := range fields {
		key, value, _ := strings.Cut(f, "=")
		out[key] = printable(value, maxBeaconValue)
	}
	return out
}
