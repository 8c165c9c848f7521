package control

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"muster/internal/problem"
	"muster/profiles"
)

// door is a board's end, with a doorkeeper whom a test can change.
type door struct {
	fake
	routes *Server
	t      *testing.T
	at     string
	config *tls.Config
	closed atomic.Bool
	admits chan struct{} // gets a value at each admission
	delete func(context.Context, func(Deleted))

	mu    sync.Mutex
	noted []string
}

func (d *door) Admit(Caller) error {
	if d.closed.Load() {
		return problem.ExpulsionOpen.Refuses("closed").Err()
	}
	select {
	case d.admits <- struct{}{}:
	default:
	}
	return nil
}

func (d *door) Note(c Caller, verb string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.noted = append(d.noted, c.Address.String()+" "+verb)
}

func (d *door) notes() []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	noted := d.noted
	d.noted = nil
	return noted
}

func (d *door) Delete(ctx context.Context, _ Deleting, progress func(Deleted)) (Deletion, error) {
	d.delete(ctx, progress)
	return Deletion{}, nil
}

// IssueCertificate is so slow that an expulsion begins meanwhile.
func (d *door) IssueCertificate(context.Context, Application) (Issued, error) {
	d.closed.Store(true)
	return Issued{Dir: "by the next authority"}, nil
}

func newDoor(t *testing.T) *door {
	secret, _ := profiles.NewSecret(nil)
	authority, err := (&profiles.Profile{Cluster: "lab", Secret: secret}).Authority()
	if err != nil {
		t.Fatal(err)
	}
	d := &door{t: t, admits: make(chan struct{}, 1), delete: func(context.Context, func(Deleted)) {}}
	if d.config, err = ReaderTLS(authority); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	d.at = listener.Addr().String()
	d.routes = d.server()
	d.routes.HandleDelete(d.Delete)
	d.routes.Handle(IssueCertificate, d.IssueCertificate)
	server := NewRemoteServer(d.routes.RemoteHandler(d), func(string) Identity { return Identity{Board: "a", Authority: authority} })
	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			server.Visit(c, func() {})
		}
	}()
	return d
}

// begin sends the head of a request that announces a body.
func (d *door) begin(request string, length int) *tls.Conn {
	conn, err := tls.Dial("tcp", d.at, d.config)
	if err != nil {
		d.t.Fatal(err)
	}
	d.t.Cleanup(func() { conn.Close() })
	fmt.Fprintf(conn, "%s HTTP/1.1\r\nHost: agent\r\nContent-Length: %d\r\n\r\n", request, length)
	return conn
}

// ask returns the answer's status, or 0 if none arrives.
func (d *door) ask(request, body string) int {
	conn := d.begin(request, len(body))
	_, _ = io.WriteString(conn, body) // the board may have refused already
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		return 0
	}
	return resp.StatusCode
}

func TestLaptopGetsNoRouteOfOneBoard(t *testing.T) {
	d := newDoor(t)
	for _, request := range []string{"POST /v1/leave", "POST /v1/yield", "POST /v1/claim", "POST /v1/join",
		"POST /v1/restart", "POST /v1/eject", "POST /v1/rollout/request", "GET /v1/archive", "POST /v1/salvage"} {
		if got := d.ask(request, "{}"); got != http.StatusNotFound {
			t.Errorf("%s: %d", request, got)
		}
	}
	if len(d.requested) > 0 {
		t.Errorf("the agent got %v", d.requested)
	}
}

func TestEveryRemoteRequestIsAdmittedAndNoted(t *testing.T) {
	d := newDoor(t)
	for route := range d.routes.handlers {
		if route.who != laptops {
			continue
		}
		request := strings.TrimSuffix(strings.ReplaceAll(route.pattern, "{name}", "a")+"?"+route.flag, "?")
		d.closed.Store(true)
		if got := d.ask(request, "{}"); got != http.StatusConflict || len(d.notes()) > 0 {
			t.Errorf("%s without admission: %d", request, got)
		}
		if strings.HasPrefix(request, "GET ") || route == CheckSigned.route {
			continue
		}
		if strings.Contains(request, "/v1/transfers/") { // the request that began the transfer was noted
			continue
		}
		if route == EndDump.route || route == ForgetLoad.route { // and so was that of a dump or a load
			continue
		}
		d.closed.Store(false)
		// Only a route that has a dry run may go unnoted for it.
		if d.ask(request, `{"check":true}`); (len(d.notes()) == 0) != route.checks {
			t.Errorf("%s as a dry run: noted %t", request, route.checks)
		}
		d.closed.Store(false)
		if d.ask(request, "{}"); !slices.Equal(d.notes(), []string{"127.0.0.1 " + route.verb}) || route.verb == "" {
			t.Errorf("%s leaves no event", request)
		}
	}
}

func TestSlowRequestsEndWithTheirSecret(t *testing.T) {
	d := newDoor(t)
	conn := d.begin("POST /v1/rotate", 2)
	<-d.admits
	d.closed.Store(true)
	_, _ = io.WriteString(conn, "{}")
	if _, _ = io.ReadAll(conn); len(d.requested) > 0 {
		t.Errorf("a request that was complete only afterwards: %v", d.requested)
	}

	d.closed.Store(false)
	conn = d.begin(IssueCertificate.pattern, 2)
	_, _ = io.WriteString(conn, "{}")
	if answer, _ := io.ReadAll(conn); len(answer) > 0 || !d.closed.Load() {
		t.Errorf("an answer that was ready only afterwards: %s", answer)
	}
}

func TestRemoteBodiesAreBounded(t *testing.T) {
	d := newDoor(t)
	if got := d.ask("POST /v1/rotate", strings.Repeat(" ", maxRollout+1)); got == http.StatusOK || len(d.requested) > 0 {
		t.Errorf("%d, and the agent got %v", got, d.requested)
	}
}

func TestOnlyTheCallerStopsADeletion(t *testing.T) {
	for name, c := range map[string]struct {
		end   func(*tls.Conn)
		stops bool
	}{
		"Ctrl-C":          {func(c *tls.Conn) { c.Close() }, true},
		"a tunnel closes": {func(c *tls.Conn) { _ = c.NetConn().(*net.TCPConn).CloseWrite() }, false},
		"a reset":         {func(c *tls.Conn) { _ = c.NetConn().(*net.TCPConn).SetLinger(0); c.NetConn().Close() }, false},
	} {
		d, ended := newDoor(t), make(chan error, 1)
		d.delete = func(ctx context.Context, progress func(Deleted)) {
			progress(Deleted{})
			for visit := visitOf(ctx); ctx.Err() == nil && !visit.wire.broken.Load(); {
				time.Sleep(time.Millisecond)
			}
			select {
			case <-ctx.Done():
			case <-time.After(200 * time.Millisecond): // too short a wait can only make the test pass
			}
			if HungUp(ctx) != c.stops {
				t.Errorf("%s: HungUp is %t", name, !c.stops)
			}
			ended <- ctx.Err()
		}
		conn := d.begin(deleteKeys.pattern, 2)
		_, _ = io.WriteString(conn, "{}")
		if _, err := conn.Read(make([]byte, 4096)); err != nil {
			t.Fatal(err)
		}
		c.end(conn)
		if err := <-ended; errors.Is(err, context.Canceled) != c.stops {
			t.Errorf("%s: the deletion ends with %v", name, err)
		}
	}
}
