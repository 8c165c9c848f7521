package endpoint

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"muster/integration/boards"
)

// inOwnNetwork reports whether the test has a network namespace of its own. If not, it runs the test again in one.
func inOwnNetwork(t *testing.T) bool {
	const inside = "MUSTER_TEST_OWN_NETWORK"
	if os.Getenv(inside) != "" {
		return true
	}
	t.Parallel()
	tun, err := os.OpenFile("/dev/net/tun", os.O_RDWR, 0)
	if err != nil {
		boards.Refuse(t, "no TUN device; run as root, after modprobe tun: "+err.Error())
	}
	tun.Close()
	var out bytes.Buffer
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.parallel=32", "-test.run=^"+t.Name()+"$")
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), inside+"=1"), &out, &out
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	if err := cmd.Start(); err != nil {
		boards.Refuse(t, "a network namespace needs root: "+err.Error())
	}
	if err := cmd.Wait(); err != nil {
		t.Fail()
	}
	t.Log(out.String())
	return false
}

// link leads to a member that echoes, over the kernel's TCP. It is a TUN device that returns each packet with its
// addresses swapped, because not every kernel has netem.
type link struct {
	backend   string
	device    netlink.Link
	local     *netlink.Addr
	delay     atomic.Int64 // nanoseconds, each way
	loseEvery atomic.Int64 // 1 loses all packets, 0 none
	downUntil atomic.Int64 // Unix nanoseconds
	busy      atomic.Bool  // the member does not read
	lastAck   atomic.Bool  // the next packet from the member is its last
}

var subnets atomic.Int32

func newLink(t *testing.T) *link {
	t.Helper()
	subnet := byte(subnets.Add(1))
	local := &net.IPNet{IP: net.IPv4(10, 78, subnet, 1), Mask: net.CIDRMask(24, 32)}
	tun := &netlink.Tuntap{Name: fmt.Sprint("tun", subnet),
		Mode: netlink.TUNTAP_MODE_TUN, Flags: netlink.TUNTAP_NO_PI, Queues: 1}
	if err := errors.Join(netlink.LinkAdd(tun), netlink.AddrAdd(tun, &netlink.Addr{IPNet: local}),
		netlink.LinkSetUp(tun), netlink.LinkSetUp(&netlink.Device{Name: "lo"}),
	); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { tun.Fds[0].Close() })
	l := &link{backend: fmt.Sprintf("10.78.%d.2:2379", subnet), device: tun, local: &netlink.Addr{IPNet: local}}
	go l.reflect(tun.Fds[0])
	acceptAt(t, local.IP.String()+":2379", func(c net.Conn) {
		for b := make([]byte, relayBuffer); ; {
			n, err := c.Read(b)
			if err != nil {
				return
			}
			for l.busy.Load() {
				time.Sleep(10 * time.Millisecond)
			}
			c.Write(b[:n])
		}
	})
	return l
}

// flow is one direction of a connection, by its ports. The handshakes of all connections are the zero flow.
//
// Losses are counted by flow. With one count, the endpoint's probes can shift it so that every retransmission of a
// segment is lost. Such a connection carries nothing, and the endpoint is right to close it.
type flow [4]byte

func flowOf(packet []byte) flow {
	const tcp, flags, syn = 20, 13, 0x02
	if packet[tcp+flags]&syn != 0 {
		return flow{}
	}
	return flow(packet[tcp:])
}

func (l *link) reflect(tun io.ReadWriter) {
	type packet struct {
		data []byte
		due  time.Time
	}
	queue := make(chan packet, 1<<14)
	defer close(queue)
	go func() {
		for p := range queue {
			time.Sleep(time.Until(p.due))
			tun.Write(p.data)
		}
	}()
	counts := map[flow]int64{}
	for {
		p := make([]byte, 1500)
		n, err := tun.Read(p)
		if err != nil {
			return
		}
		if p[0]>>4 != 4 {
			continue
		}
		counts[flowOf(p)]++
		if every := l.loseEvery.Load(); every > 0 && counts[flowOf(p)]%every == 0 ||
			time.Now().UnixNano() < l.downUntil.Load() {
			continue
		}
		if l.lastAck.Load() && binary.BigEndian.Uint16(p[20:]) == 2379 {
			l.loseEvery.Store(1)
		}
		from, to := (*[4]byte)(p[12:]), (*[4]byte)(p[16:])
		*from, *to = *to, *from // the checksums stay valid
		queue <- packet{p[:n], time.Now().Add(time.Duration(l.delay.Load()))}
	}
}

// standby is an endpoint that knows two members, with a client of the one.
type standby struct {
	*Proxy
	used, other *link
	client      net.Conn
}

func newStandby(t *testing.T, election time.Duration) standby {
	t.Helper()
	s := standby{used: newLink(t), other: newLink(t), Proxy: startEndpoint(t)}
	s.Aim(Members{Others: []string{s.used.backend}}, 3*election)
	s.client = connect(t, s.Address.String())
	s.client.SetDeadline(time.Now().Add(time.Minute))
	if err := s.echo(1); err != nil {
		t.Fatal(err)
	}
	s.Aim(Members{Others: []string{s.used.backend, s.other.backend}}, 3*election)
	return s
}

func (s standby) echo(size int) error {
	go s.client.Write(make([]byte, size))
	_, err := io.CopyN(io.Discard, s.client, int64(size))
	return err
}

// interrupt makes links lose all packets for a time.
func interrupt(span time.Duration, links ...*link) {
	for _, l := range links {
		l.downUntil.Store(time.Now().Add(span).UnixNano())
	}
}

func TestKeepsConnectionsOnPoorLinks(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	const ms, span = time.Millisecond, 5 * time.Second
	for name, c := range map[string]struct {
		election time.Duration
		size     int
		fault    func(standby)
	}{
		"round trips rise to 800 ms": {time.Second, 1, func(s standby) { s.used.delay.Store(int64(400 * ms)) }},
		"round trips to all members rise to 1.6 s": {time.Second, 1, func(s standby) {
			s.used.delay.Store(int64(800 * ms))
			s.other.delay.Store(int64(800 * ms))
		}},
		"round trips rise to 1.6 s with a long election timeout": {5 * time.Second, 1,
			func(s standby) { s.used.delay.Store(int64(800 * ms)) }},
		"every fifth packet is lost": {time.Second, 1, func(s standby) { s.used.loseEvery.Store(5) }},
		"the member's link pauses":   {100 * ms, 1, func(s standby) { interrupt(700*ms, s.used) }},
		"the board's link pauses":    {time.Second, 1, func(s standby) { interrupt(1300*ms, s.used, s.other) }},
		"the member does not read": {time.Second, 1 << 20, func(s standby) {
			s.used.busy.Store(true)
			time.AfterFunc(4*time.Second, func() { s.used.busy.Store(false) })
		}},
	} {
		for client, pause := range map[string]time.Duration{"writer": 50 * ms, "idle": span} {
			t.Run(name+", "+client, func(t *testing.T) {
				t.Parallel()
				s := newStandby(t, c.election)
				c.fault(s)
				for begin := time.Now(); time.Since(begin) < span; {
					time.Sleep(pause)
					if err := s.echo(c.size); err != nil {
						t.Fatalf("after %v: %v", time.Since(begin), err)
					}
				}
			})
		}
	}
}

// memberSocket is the endpoint's only connection to a member.
func (s standby) memberSocket() (c *net.TCPConn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for r := range s.open {
		c = r.member
	}
	return c
}

func TestLeavesADeadBoardWithoutTheKernelsTimeout(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	for name, die := range map[string]func(standby){
		"idle": func(s standby) { s.used.loseEvery.Store(1) },
		"before a request": func(s standby) {
			s.used.loseEvery.Store(1)
			io.WriteString(s.client, "?")
		},
		"after it acknowledged a request": func(s standby) {
			s.memberSocket().SetKeepAlive(false) // so that only the waiting client gives a reason to probe
			s.used.busy.Store(true)
			s.used.lastAck.Store(true)
			io.WriteString(s.client, "?")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStandby(t, time.Second)
			raw, _ := s.memberSocket().SyscallConn()
			if err := limitSilence(time.Hour)("", "", raw); err != nil {
				t.Fatal(err)
			}
			begin := time.Now()
			die(s)
			if _, err := s.client.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
				t.Fatalf("the connection stays open: %v", err)
			}
			t.Logf("closed after %v", time.Since(begin).Round(time.Millisecond))
			for range 50 {
				if first := s.backends()[0]; first != s.other.backend {
					t.Fatalf("the next client tries %s first", first)
				}
			}
		})
	}
}

// A client whose connection is closed during an outage would fail to reconnect, and back off.
func TestHoldsAClientUntilTheNetworkIsBack(t *testing.T) {
	if !inOwnNetwork(t) {
		return
	}
	for name, notice := range map[string]func(*testing.T, standby){
		"an idle connection times out": func(*testing.T, standby) {},
		"a request is not acknowledged": func(t *testing.T, s standby) {
			raw, _ := s.memberSocket().SyscallConn()
			if err := limitSilence(time.Hour)("", "", raw); err != nil {
				t.Fatal(err)
			}
			io.WriteString(s.client, "?")
		},
		"gossip gives up its member first": func(_ *testing.T, s standby) {
			s.Aim(Members{Others: []string{s.other.backend}}, 0)
		},
		"the board loses its address": func(t *testing.T, s standby) {
			s.used.withoutAddress(t, s.Moved)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStandby(t, time.Second)
			interrupt(time.Hour, s.used, s.other)
			notice(t, s)
			eventually(t, "the member is given up", func() bool { return s.memberSocket() == nil })
			s.client.SetDeadline(time.Now().Add(2 * endpointDial))
			if _, err := s.client.Read(make([]byte, 1)); !os.IsTimeout(err) {
				t.Fatalf("during the outage, the client reads %v", err)
			}
			interrupt(0, s.other)
			s.client.SetDeadline(time.Now().Add(time.Minute))
			if _, err := s.client.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
				t.Fatalf("the connection stays open after the outage: %v", err)
			}
			s.client = connect(t, s.Address.String())
			if err := s.echo(1); err != nil {
				t.Errorf("the client's next connection: %v", err)
			}
		})
	}
}

// withoutAddress takes this end's address away while do runs.
func (l *link) withoutAddress(t *testing.T, do func()) {
	t.Helper()
	if err := netlink.AddrDel(l.device, l.local); err != nil {
		t.Fatal(err)
	}
	do()
	if err := netlink.AddrAdd(l.device, l.local); err != nil {
		t.Fatal(err)
	}
}
