package containers

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"muster/integration/boards"
)

const (
	coreDNSRecipe = "coredns.md"
	// exampleNameServer stands in the recipe for the network's own name server. Here that one runs at the switch.
	exampleNameServer = "192.0.2.1"
	// Only the name server at the switch has this name.
	outsideName    = "www.outside.example."
	outsideAddress = "10.2.0.1"
)

// resolvedAsOnUbuntu also makes the board its own name server, as a router does that hands out the boards. A CoreDNS
// that forwarded to the servers in resolv.conf would ask itself.
const resolvedAsOnUbuntu = `[Resolve]
DNS=127.0.0.1
FallbackDNS=
LLMNR=no
MulticastDNS=no
`

// prepareDNS starts the network's name server, and has systemd-resolved take port 53 on all boards but the first.
func prepareDNS(t *testing.T, f *Fleet) {
	t.Helper()
	var socket net.PacketConn
	if err := f.lab.AtSwitch(func() (err error) {
		socket, err = net.ListenPacket("udp", net.JoinHostPort(boards.Switch, "53"))
		return err
	}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = socket.Close() })
	// It ends with an error when the socket is closed.
	go func() { _ = dns.ActivateAndServe(nil, socket, dns.HandlerFunc(answerOutsideName)) }()

	all := f.Boards()
	must(t, all[0], "systemctl", "mask", "--now", "systemd-resolved")
	for _, b := range all[1:] {
		b.WriteFile("/etc/systemd/resolved.conf", []byte(resolvedAsOnUbuntu), 0o644)
		must(t, b, "ln", "-sf", "../run/systemd/resolve/stub-resolv.conf", "/etc/resolv.conf")
		must(t, b, "systemctl", "enable", "systemd-resolved")
		must(t, b, "systemctl", "restart", "systemd-resolved")
		eventually(t, "systemd-resolved has port 53", func(ctx context.Context) error {
			_, err := try(ctx, b, "sh", "-c", "ss -Hlun src 127.0.0.53:53 | grep .")
			return err
		})
	}
}

func answerOutsideName(w dns.ResponseWriter, query *dns.Msg) {
	reply := new(dns.Msg).SetReply(query)
	reply.RecursionAvailable = true
	switch q := query.Question[0]; {
	case q.Name != outsideName:
		reply.Rcode = dns.RcodeNameError
	case q.Qtype == dns.TypeA:
		header := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET}
		reply.Answer = []dns.RR{&dns.A{Hdr: header, A: net.ParseIP(outsideAddress)}}
	}
	_ = w.WriteMsg(reply) // the board may have lost its power
}

// servesNames writes a new name, and wants each board to resolve both that name and one of another domain.
func servesNames(ctx context.Context, f *Fleet, up []*Board) error {
	address := fmt.Sprintf("10.1.%d.%d", time.Now().Minute(), time.Now().Second())
	if _, err := try(ctx, up[0], "agent", "etcdctl", "put", "/skydns/example/lab/new",
		fmt.Sprintf(`{"host": %q, "ttl": 1}`, address)); err != nil {
		return err
	}
	for _, b := range up {
		for name, want := range map[string]string{"new.lab.example.": address, outsideName: outsideAddress} {
			if err := f.resolves(ctx, b, name, want); err != nil {
				return fmt.Errorf("board %d: %s should be %s: %w", b.Index, name, want, err)
			}
		}
	}
	return nil
}

// resolves asks a board for a name, first from the network and then as a program on that board.
func (f *Fleet) resolves(ctx context.Context, b *Board, name, want string) error {
	ask := net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return f.lab.Dial(net.Dialer{Timeout: time.Second}, "udp", net.JoinHostPort(b.Address(), "53"))
	}}
	got, err := ask.LookupHost(ctx, name)
	if err != nil {
		return err
	}
	if !slices.Equal(got, []string{want}) {
		return fmt.Errorf("the network gets %v", got)
	}
	own, err := try(ctx, b, "getent", "ahostsv4", name)
	if err == nil && !strings.HasPrefix(own, want+" ") {
		return fmt.Errorf("the board itself gets %s", own)
	}
	return err
}
