package discovery

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"muster/integration/boards"
)

// TestLaptopBehindUfw searches from a laptop with ufw's default rules, as a user who is not root, while another program
// listens on port 5353.
func TestLaptopBehindUfw(t *testing.T) {
	boards.RequirePrograms(t, map[string]string{"ufw": "ufw", "iptables": "iptables"})
	for name, tc := range map[string]struct{ address, prefix string }{
		"IPv4": {"10.6.0.1", "/24"},
		"IPv6": {"fd06::1", "/64"},
	} {
		t.Run(name, func(t *testing.T) {
			address := netip.MustParseAddr(tc.address)
			finished := netip.AddrPortFrom(address, testPort+1).String()
			inNamespaces(t, 2, func(t *testing.T, n int) {
				if n == 1 {
					plugIn(t, "1", address, tc.prefix)
					c := config(t, 1)
					c.Address, c.MDNS = address, true
					start(t, c)
					awaitConnection(t, finished)
					return
				}
				plugIn(t, "2", address.Next(), tc.prefix)
				defer eventually(t, waitLimit, "the board is told to stop", func() bool {
					_, err := net.Dial("tcp", finished)
					return err == nil
				})
				searchBehindUfw(t, address)
			})
		})
	}
}

func searchBehindUfw(t *testing.T, board netip.Addr) {
	shell(t, boards.UfwDefaults)
	link, err := net.InterfaceByName("eth0")
	if err != nil {
		t.Fatal(err)
	}
	for network, group := range map[string]string{"udp4": "224.0.0.251", "udp6": "ff02::fb"} {
		avahi, err := net.ListenMulticastUDP(network, link, &net.UDPAddr{IP: net.ParseIP(group), Port: 5353})
		if err != nil {
			t.Fatal(err)
		}
		defer avahi.Close()
	}
	const nobody = 65534
	if err := errors.Join(syscall.Setgid(nobody), syscall.Setuid(nobody)); err != nil {
		t.Fatal(err)
	}
	eventually(t, waitLimit, "Browse finds the board", func() bool {
		return slices.Equal(Browse(t.Context(), "lab"), []netip.AddrPort{netip.AddrPortFrom(board, testPort)})
	})
	eventually(t, waitLimit, "Lookup finds the board", func() bool {
		found, _ := Lookup(t.Context(), boardID(1)+".local")
		return slices.Equal(found, []netip.Addr{board})
	})
}

// plugIn gives machine n an address. Only an IPv6 network gets a link-local address, so that an answer cannot come by
// the other IP version.
func plugIn(t *testing.T, n string, address netip.Addr, prefix string) {
	ip(t, "link", "set", "lo", "up")
	ip(t, "link", "set", "eth0", "addrgenmode", "none")
	ip(t, "link", "set", "eth0", "up")
	if address.Is4() {
		ip(t, "addr", "add", address.String()+prefix, "dev", "eth0")
		return
	}
	ip(t, "addr", "add", address.String()+prefix, "dev", "eth0", "nodad")
	ip(t, "addr", "add", "fe80::"+n+"/64", "dev", "eth0", "nodad")
	eventually(t, waitLimit, "the cable is plugged in at both ends", func() bool {
		link, err := net.InterfaceByName("eth0")
		return err == nil && link.Flags&net.FlagRunning != 0
	})
}

func shell(t *testing.T, script string) {
	t.Helper()
	if os.Getenv(namespaceVariable) == "" {
		t.Fatal("this would change the host's own network")
	}
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func awaitConnection(t *testing.T, at string) {
	listener, err := net.Listen("tcp", at)
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	defer time.AfterFunc(3*waitLimit, func() { listener.Close() }).Stop()
	conn, err := listener.Accept()
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}
