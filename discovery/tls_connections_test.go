package discovery

import (
	"io"
	"net"
	"net/netip"
	"testing"
	"time"
)

// TestVisitorsShareThePortAndItsLimits: both kinds of connections keep their first bytes.
func TestVisitorsShareThePortAndItsLimits(t *testing.T) {
	at := netip.AddrPortFrom(freshAddress(), testPort)
	visitors, refused := make(chan net.Conn, 2*maxFromOne), make(chan string, 2*maxFromOne)
	tr, err := newTransport(at, "lab", func(_ netip.Addr, why string) { refused <- why }, nil,
		func(c net.Conn, _ func()) { visitors <- c })
	if err != nil {
		t.Fatal(err)
	}
	defer tr.Shutdown()
	send := func(b []byte) {
		c, err := net.Dial("tcp", at.String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		_, _ = c.Write(b) // a refused connection may be closed by now
	}
	arrives := func(sent []byte, to <-chan net.Conn) net.Conn {
		t.Helper()
		send(sent)
		select {
		case c := <-to:
			got := make([]byte, len(sent))
			if _, err := io.ReadFull(c, got); err != nil || string(got) != string(sent) {
				t.Fatalf("read %q, want %q: %v", got, sent, err)
			}
			return c
		case <-time.After(20 * time.Second):
			t.Fatalf("%q did not arrive", sent)
			return nil
		}
	}
	arrives(sealedStream(t, 1, []byte("gossip")), tr.StreamCh()).Close()
	hello := []byte{tlsHandshake, tlsMajor, 1}
	for range maxFromOne {
		arrives(hello, visitors)
	}
	send(hello)
	select {
	case why := <-refused:
		if why != TooMany {
			t.Errorf("refused as %q", why)
		}
	case <-time.After(20 * time.Second):
		t.Error("visitors do not count against their sender's limit")
	}
}
