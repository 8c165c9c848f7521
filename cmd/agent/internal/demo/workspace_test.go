package demo

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/profiles"
)

func TestKeep(t *testing.T) {
	dir := t.TempDir()
	first, err := openWorkspace(dir, 5)
	if err != nil {
		t.Fatal(err)
	}
	p := first.profile
	if p.Cluster != clusterName || p.Boards != 5 || p.Voters != 3 || p.Discovery.MDNS ||
		p.Etcd.LocalEndpoint.IsValid() || len(p.Discovery.Seeds) != 2 {
		t.Errorf("profile: %+v", p)
	}
	if first.addresses[0].As4()[2] < firstSubnet || first.addresses[4].As4()[3] != firstHost+4 {
		t.Errorf("addresses: %v", first.addresses)
	}
	again, err := openWorkspace(dir, 0)
	if err != nil || !again.profile.Equal(p) || fmt.Sprint(again.addresses) != fmt.Sprint(first.addresses) {
		t.Errorf("taken up: %+v, %v", again, err)
	}
	if _, err := openWorkspace(dir, 4); err == nil ||
		!strings.Contains(err.Error(), "already contains a fleet of 5 boards") {
		t.Errorf("another number of boards: %v", err)
	}
	if err := first.remove(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(first.profilePath()); err != nil {
		t.Errorf("a kept folder was removed: %v", err)
	}
	if _, err := openWorkspace(filepath.Join(dir, strings.Repeat("x", 100)), 0); err == nil ||
		!strings.Contains(err.Error(), "too long") {
		t.Errorf("a path that is too long: %v", err)
	}
	foreign := t.TempDir()
	text, err := profiles.New(profiles.NewOptions{Seeds: []string{"10.0.0.1"}})
	if err == nil {
		err = os.WriteFile(filepath.Join(foreign, "profile.yaml"), text, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	if _, err := openWorkspace(foreign, 0); err == nil || !strings.Contains(err.Error(), "not a demo profile") {
		t.Errorf("a profile that is not a demo's: %v", err)
	}
}

func TestBusy(t *testing.T) {
	ip := netip.MustParseAddr("127.0.250.11")
	if err := busy([]netip.Addr{ip}, 7946, 2379, 2380); err != nil {
		t.Fatalf("free ports: %v", err)
	}
	l, err := listenTCP(ip, 2380)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if err := busy([]netip.Addr{ip}, 7946, 2379, 2380); err == nil {
		t.Error("a busy port is not seen")
	}
}

func listenTCP(ip netip.Addr, port uint16) (net.Listener, error) {
	return net.ListenTCP("tcp", net.TCPAddrFromAddrPort(netip.AddrPortFrom(ip, port)))
}
