package endpoint

import (
	"bufio"
	"bytes"
	"io"
	"net"
	"os"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"muster/internal/testport"
)

// mute stands in for a member that hangs: its kernel accepts connections, and nobody reads from them or closes them.
func mute(t *testing.T) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l.Addr().String()
}

// mustStop wants an endpoint to end at once.
func mustStop(t *testing.T, stop func()) {
	t.Helper()
	begin := time.Now()
	if stop(); time.Since(begin) > 3*time.Second {
		t.Errorf("it took %v to end", time.Since(begin))
	}
}

func relaying(e *Proxy) func() bool {
	return func() bool {
		e.mu.Lock()
		defer e.mu.Unlock()
		for r := range e.open {
			if r.member != nil {
				return true
			}
		}
		return false
	}
}

func TestEndsThoughAMemberNeverClosesWhatItsClientLeft(t *testing.T) {
	e, stop := startEndpointUntil(t, endpointMost)
	e.Aim(Members{Others: []string{mute(t)}}, 0)
	c := connect(t, e.Address.String())
	io.WriteString(c, "who?\n")
	eventually(t, "it has a member", relaying(e))
	c.Close()
	mustStop(t, stop)
}

func TestEndsThoughAMemberTakesNothing(t *testing.T) {
	e, stop := startEndpointUntil(t, endpointMost)
	e.Aim(Members{Others: []string{mute(t)}}, 0)
	c := connect(t, e.Address.String())
	c.SetDeadline(time.Now().Add(time.Second))
	// More than the buffers of both connections hold.
	if n, err := io.Copy(c, io.LimitReader(neverEnding{}, 64<<20)); err == nil {
		t.Fatalf("all of %d bytes found room", n)
	}
	mustStop(t, stop)
}

type neverEnding struct{}

func (neverEnding) Read(b []byte) (int, error) { return len(b), nil }

func TestCarriesAllAndPassesTheEndOn(t *testing.T) {
	e := startEndpoint(t)
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	_, c := says(t, e)
	sent := bytes.Repeat([]byte("0123456789abcdef"), 1<<18)
	go func() {
		c.Write(sent)
		c.(*net.TCPConn).CloseWrite()
	}()
	got, err := io.ReadAll(c)
	if err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d bytes of %d came back, %v", len(got), len(sent), err)
	}
}

func TestHoldsAClientUntilAMemberAccepts(t *testing.T) {
	e := startEndpoint(t)
	c := connect(t, e.Address.String())
	io.WriteString(c, "who?\n")
	m, _ := member(t, "late")
	time.AfterFunc(3*retryEvery, func() { e.Aim(Members{Others: []string{m}}, 0) })
	if line, err := bufio.NewReader(c).ReadString('\n'); line != "late\n" {
		t.Errorf("%q, %v", line, err)
	}
}

// Without TLS, a held request would otherwise be applied minutes after its client gave up.
func TestForgetsAHeldClientThatHasLeft(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports the state of a connection")
	}
	e := startEndpoint(t)
	open := func(n int) func() bool {
		return func() bool {
			e.mu.Lock()
			defer e.mu.Unlock()
			return len(e.open) == n
		}
	}
	c := connect(t, e.Address.String())
	io.WriteString(c, "a write\n")
	eventually(t, "the client is held", open(1))
	c.Close()
	eventually(t, "the client is forgotten", open(0))
}

func TestClosesAClientThatSaysNothing(t *testing.T) {
	e := startEndpoint(t)
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	c := connect(t, e.Address.String())
	begin := time.Now()
	if _, err := c.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("after %v: %v", time.Since(begin), err)
	}
}

// Idle connections of one user must not keep another one's out.
func TestFullOfIdleConnectionsTakesAClient(t *testing.T) {
	e, _ := startEndpointUntil(t, 3)
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	silent := connect(t, e.Address.String())
	for range 5 {
		// As far as a TLS handshake goes without a certificate.
		says(t, e)
	}
	if got, _ := says(t, e); got != "a\n" {
		t.Errorf("the one that speaks got %q", got)
	}
	if _, err := silent.Read(make([]byte, 1)); err == nil || os.IsTimeout(err) {
		t.Errorf("the oldest silent one: %v", err)
	}
}

func TestFullOfClientsRefusesMoreAndSaysSo(t *testing.T) {
	e, _ := startEndpointUntil(t, 4)
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	var clients []net.Conn
	for range 4 {
		got, c := says(t, e)
		if got != "a\n" {
			t.Fatalf("%q", got)
		}
		io.WriteString(c, "more\n")
		if _, err := io.ReadFull(c, make([]byte, 5)); err != nil {
			t.Fatal(err)
		}
		clients = append(clients, c)
	}
	if got, _ := says(t, e); got != "" {
		t.Errorf("one more got %q", got)
	}
	if w := e.Warning(); !strings.Contains(w, "limit of 4 connections") {
		t.Errorf("the owner reads %q", w)
	}
	for _, c := range clients {
		c.Close()
	}
	eventually(t, "it has room and says nothing", func() bool { return e.Warning() == "" })
	if got, _ := says(t, e); got != "a\n" {
		t.Errorf("the next one got %q", got)
	}
}

// TestNoUserKeepsAnotherOut, not even with connections that are in use.
func TestNoUserKeepsAnotherOut(t *testing.T) {
	greedy := map[string]bool{}
	var mu sync.Mutex
	e, _ := startEndpointUntil(t, 4, func(e *Proxy) {
		e.user = func(c *net.TCPConn) int {
			mu.Lock()
			defer mu.Unlock()
			if greedy[c.RemoteAddr().String()] {
				return 1000
			}
			return 0
		}
	})
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	busy := func() (string, net.Conn) {
		d := net.Dialer{LocalAddr: net.TCPAddrFromAddrPort(testport.Next())} // known before the endpoint asks
		mu.Lock()
		greedy[d.LocalAddr.String()] = true
		mu.Unlock()
		c, err := d.Dial("tcp", e.Address.String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { c.Close() })
		c.SetDeadline(time.Now().Add(20 * time.Second))
		return talk(c)
	}
	for range 4 {
		if got, _ := busy(); got != "a\nmore\n" {
			t.Fatalf("%q", got)
		}
	}
	got, other := talk(connect(t, e.Address.String()))
	if got != "a\nmore\n" {
		t.Errorf("the other user got %q", got)
	}
	for range 5 {
		busy()
	}
	if _, err := io.WriteString(other, "still\n"); err != nil {
		t.Error(err)
	}
	if _, err := io.ReadFull(other, make([]byte, 6)); err != nil {
		t.Errorf("the other user lost its connection: %v", err)
	}
}

// talk sends two lines and returns what came back of them.
func talk(c net.Conn) (string, net.Conn) {
	r := bufio.NewReader(c)
	io.WriteString(c, "who?\n")
	name, _ := r.ReadString('\n')
	io.WriteString(c, "more\n")
	more, _ := r.ReadString('\n')
	return name + more, c
}

func TestUserOf(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	connect(t, l.Addr().String())
	c, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if got := userOf(c.(*net.TCPConn)); got != os.Getuid() {
		t.Errorf("user %d, want %d", got, os.Getuid())
	}
}

// Any local user may open as many connections as the endpoint takes.
func TestLeavesHalfOfTheDescriptorsToTheAgent(t *testing.T) {
	for _, test := range []struct {
		descriptors uint64
		want        int
	}{{1024, 256}, {4096, 1024}, {65536, endpointMost}, {1 << 63, endpointMost}} {
		if got := connectionLimit(test.descriptors); got != test.want {
			t.Errorf("%d descriptors: %d connections, want %d", test.descriptors, got, test.want)
		}
	}
	const n = 50
	e := startEndpoint(t)
	m, _ := member(t, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	before := openFiles(t)
	for range n {
		says(t, e)
	}
	// The client's and the member's end are in this process too.
	if each := float64(openFiles(t)-before)/n - 2; each > 2.2 {
		t.Errorf("a connection costs %.1f descriptors", each)
	}
}

func openFiles(t *testing.T) int {
	t.Helper()
	list, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		t.Fatal(err)
	}
	return len(list)
}

func TestGone(t *testing.T) {
	present := []net.Addr{network(t, "127.0.0.1/8"), network(t, "10.0.0.7/24"), network(t, "fd77::9/64")}
	for at, want := range map[string]bool{
		"10.0.0.7": false, "10.0.0.8": true, "fd77::9": false, "fd77::8": true, "127.0.0.1": false, "127.8.8.8": false,
		"::1": false,
	} {
		if got := gone(&net.TCPAddr{IP: net.ParseIP(at), Port: 1}, present); got != want {
			t.Errorf("%s: %v, want %v", at, got, want)
		}
	}
}

func network(t *testing.T, text string) *net.IPNet {
	t.Helper()
	ip, n, err := net.ParseCIDR(text)
	if err != nil {
		t.Fatal(err)
	}
	n.IP = ip
	return n
}

// BenchmarkRelay is a question of 200 bytes and its answer, and a megabyte there and back, beside a direct connection.
func BenchmarkRelay(b *testing.B) {
	e := startEndpoint(b)
	m, _ := member(b, "a")
	e.Aim(Members{Others: []string{m}}, 0)
	for name, address := range map[string]string{"direct": m, "endpoint": e.Address.String()} {
		for size, bytes := range map[string]int{"200B": 200, "1MB": 1 << 20} {
			b.Run(size+"/"+name, func(b *testing.B) {
				c := connect(b, address)
				c.SetDeadline(time.Time{})
				out, in := make([]byte, bytes), make([]byte, bytes)
				out[0] = '\n'
				io.WriteString(c, "who?\n")
				io.ReadFull(c, in[:2])
				b.SetBytes(int64(bytes))
				for b.Loop() {
					go c.Write(out)
					if _, err := io.ReadFull(c, in); err != nil {
						b.Fatal(err)
					}
				}
			})
		}
	}
}
