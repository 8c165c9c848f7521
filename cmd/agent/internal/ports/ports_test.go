package ports

import (
	"net"
	"os"
	"slices"
	"strings"
	"testing"

	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

func TestCheck(t *testing.T) {
	text, err := profiles.New(profiles.NewOptions{Cluster: "lab"})
	if err != nil {
		t.Fatal(err)
	}
	p, err := profiles.Parse("lab", text)
	if err != nil {
		t.Fatal(err)
	}
	const anyIPv6 = "00000000000000000000000000000000"
	for name, test := range map[string]struct{ listeners, fault, hint string }{
		"sshd and Avahi": {listeners: "TCP 00000000:0016 5 sshd\nUDP 00000000:14E9 6 avahi-daemon"},
		"k3s": {"TCP 0100007F:094B 7 k3s-server\nTCP 0B00000A:094B 7 k3s-server\nTCP 0B00000A:094C 7 k3s-server",
			"k3s-server (process 7) listens on TCP port 2379 and TCP port 2380",
			"etcd.client_port, etcd.peer_port, etcd.local_endpoint"},
		"Docker Swarm": {"TCP " + anyIPv6 + ":1F0A 8 dockerd\nUDP " + anyIPv6 + ":1F0A 8 dockerd",
			"dockerd (process 8) listens on TCP port 7946 and UDP port 7946", "discovery.gossip_port"},
		"two programs": {"UDP 0B00000A:1F0A 9 speaker\nTCP 00000000:1F2C 0 ",
			"speaker (process 9) listens on UDP port 7946, and an unknown program listens on TCP port 7980", "page.listen"},
		"etcd":                          {"TCP 0100007F:094C 7 etcd", "etcd (process 7) listens on TCP port 2380", "agent adopt"},
		"a name with an escape":         {"TCP 00000000:094C 7 a\x1b b", `a\x1b b (process 7) listens on TCP port 2380`, "stop"},
		"UDP on a port of etcd":         {listeners: "UDP 00000000:094B 7 other"},
		"dashboard's port, not address": {listeners: "TCP 0B00000A:1F2C 7 other"},
		"a demo":                        {listeners: "TCP 0201C97F:094B 7 agent\nUDP 0201C97F:1F0A 7 agent"},
	} {
		err := Check(p.Ports(), Parse(test.listeners))
		if err == nil && test.fault == "" {
			continue
		}
		if err == nil || err.Error() != "Muster's ports are in use: "+test.fault || exit.Of(err).Code != exit.Refused ||
			!strings.Contains(exit.Of(err).Hint.String(), test.hint) {
			t.Errorf("%s: got %v, want %q with the hint %q", name, err, test.fault, test.hint)
		}
	}
}

func TestHere(t *testing.T) {
	tcp, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer tcp.Close()
	udp, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer udp.Close()
	client, err := net.Dial("tcp", tcp.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	all, err := Here(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, l := range all {
		if l.PID == os.Getpid() {
			got = append(got, l.Program+" "+l.Protocol+" "+l.Address.String())
		}
	}
	want := []string{"ports.test TCP " + tcp.Addr().String(), "ports.test UDP " + udp.LocalAddr().String()}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}

	t.Setenv("MUSTER_TEST_ROOT", t.TempDir())
	if _, err := Here(t.Context()); err == nil {
		t.Error("without /proc, all ports count as free")
	}
}
