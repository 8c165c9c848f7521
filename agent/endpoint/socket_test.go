package endpoint

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"syscall"
	"testing"

	"github.com/rs/zerolog"
	"golang.org/x/sys/unix"
)

// shelf is a slot as systemd has it for a service.
type shelf struct{ file *os.File }

func (s *shelf) File() *os.File { return s.file }

func (s *shelf) Keep(socket syscall.RawConn) error {
	s.file = duplicate(socket)
	return nil
}

func (s *shelf) Empty() error {
	if s.file == nil {
		return nil
	}
	defer func() { s.file = nil }()
	return s.file.Close()
}

func duplicate(socket syscall.RawConn) (f *os.File) {
	_ = socket.Control(func(fd uintptr) {
		if copied, err := unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0); err == nil {
			f = os.NewFile(uintptr(copied), "socket")
		}
	})
	return f
}

// run runs an endpoint until stop, which waits for its end.
func run(t testing.TB, e *Proxy) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { e.Run(ctx); close(done) }()
	stop = func() { cancel(); <-done }
	t.Cleanup(stop)
	eventually(t, "the endpoint listens", e.Listening)
	return stop
}

func TestNextProcessServesWhoWaits(t *testing.T) {
	kept := &shelf{}
	defer kept.Empty()
	e, stop := startEndpointUntil(t, endpointMost, func(e *Proxy) { e.slot = kept })
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	if got, _ := says(t, e); got != "a\n" {
		t.Fatalf("went to %q", got)
	}
	stop()
	waits := connect(t, e.Address.String()) // fails the test if it is refused
	io.WriteString(waits, "who?\n")
	next := New(e.Address, kept, zerolog.Nop())
	next.Aim(Members{Others: []string{m}}, 0)
	run(t, next)
	if line, err := bufio.NewReader(waits).ReadString('\n'); line != "a\n" {
		t.Errorf("the client that waited got %q, %v", line, err)
	}
}

// TestAnotherAddressClosesTheSocket is an owner who has changed etcd.local_endpoint: nobody must wait at the old one.
func TestAnotherAddressClosesTheSocket(t *testing.T) {
	kept := &shelf{}
	defer kept.Empty()
	e, stop := startEndpointUntil(t, endpointMost, func(e *Proxy) { e.slot = kept })
	stop()
	moved := New(netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), e.Address.Port()), kept, zerolog.Nop())
	run(t, moved)
	if c, err := net.Dial("tcp", e.Address.String()); err == nil {
		c.Close()
		t.Error("the old address still takes connections")
	}
	connect(t, moved.Address.String())
	if err := listensAt(kept.file, moved.Address); err != nil {
		t.Errorf("what the next process gets: %v", err)
	}
}

func TestListensAt(t *testing.T) {
	var listen net.ListenConfig
	listener := func(network, address string) net.Listener {
		l, err := listen.Listen(t.Context(), network, address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { l.Close() })
		return l
	}
	multipath := listener("tcp4", "127.0.0.1:0") // as Go makes them unless told otherwise
	// Where the kernel has no Multipath TCP, or has it switched off, Go makes an ordinary socket instead.
	probe, noMultipath := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, unix.IPPROTO_MPTCP)
	if noMultipath == nil {
		unix.Close(probe)
	}
	listen.SetMultipathTCP(false)
	four, six := listener("tcp4", "127.0.0.1:0"), listener("tcp6", "[::1]:0")
	datagrams, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer datagrams.Close()
	at := netip.MustParseAddrPort(four.Addr().String())
	for name, tt := range map[string]struct {
		socket any
		want   netip.AddrPort
		ok     bool
	}{
		"it":              {four, at, true},
		"IPv6":            {six, netip.MustParseAddrPort(six.Addr().String()), true},
		"another port":    {four, netip.AddrPortFrom(at.Addr(), at.Port()+1), false},
		"another address": {four, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.2"), at.Port()), false},
		"a connection":    {connect(t, at.String()), at, false},
		"Multipath TCP":   {multipath, netip.MustParseAddrPort(multipath.Addr().String()), noMultipath != nil},
		"UDP":             {datagrams, netip.MustParseAddrPort(datagrams.LocalAddr().String()), false},
		"a UNIX socket":   {listener("unix", t.TempDir()+"/socket"), at, false},
	} {
		socket, err := tt.socket.(syscall.Conn).SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		f := duplicate(socket)
		if err := listensAt(f, tt.want); (err == nil) != tt.ok {
			t.Errorf("%s: %v", name, err)
		}
		f.Close()
	}
}
