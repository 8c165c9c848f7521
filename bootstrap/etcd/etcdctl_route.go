package etcd

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/balancer"
	"google.golang.org/grpc/balancer/roundrobin"
	"google.golang.org/grpc/resolver"
)

// RouteCtl makes every later etcd client of this process connect over r, and returns the arguments for [Ctl]. It has to
// be called while no client exists. dir is for sockets, so only the user may have access to it, and its path must be
// short.
//
// etcdctl takes no dialer, and it finds further addresses in the member list. But all its clients name the balancer
// round_robin (etcd v3.7.5 client/v3/internal/resolver), which gRPC lets a program replace. The replacement connects
// to a Unix socket that stands for the member. The TLS server name and etcdctl's output keep the member's address.
func RouteCtl(r Route, dir string, args []string) []string {
	balancer.Register(routedBuilder{balancer.Get(roundrobin.Name), &relays{route: r, dir: dir, to: map[string]*relay{}}})
	if t, ok := http.DefaultTransport.(*http.Transport); ok { // "check datascale" reads a member's metrics
		t.Proxy = nil
		t.DialContext = func(ctx context.Context, _, hostPort string) (net.Conn, error) { return r(ctx, hostPort) }
	}
	return slices.Concat(ctlTimeouts(r, args, os.Environ()), args)
}

// ctlTimeouts returns flags that lengthen the default time limits which the user has left alone. They are not
// variables, because the commands that "lock" and "watch" run would inherit those.
func ctlTimeouts(r Route, args, environ []string) (flags []string) {
	if !hasFlag(args, "dial-timeout") && !hasVariable(environ, "ETCDCTL_DIAL_TIMEOUT") {
		flags = append(flags, fmt.Sprint("--dial-timeout=", r.Timeout(2*time.Second)))
	}
	// "snapshot save" has no time limit until this flag is given.
	if !hasFlag(args, "command-timeout") && !hasVariable(environ, "ETCDCTL_COMMAND_TIMEOUT") && !maySaveSnapshot(args) {
		flags = append(flags, fmt.Sprint("--command-timeout=", r.Timeout(5*time.Second)))
	}
	return flags
}

// maySaveSnapshot also finds the abbreviations that etcdctl accepts.
func maySaveSnapshot(args []string) bool {
	abbreviates := func(word string) func(string) bool {
		return func(arg string) bool { return arg != "" && strings.HasPrefix(word, arg) }
	}
	i := slices.IndexFunc(args, abbreviates("snapshot"))
	return i >= 0 && slices.ContainsFunc(args[i+1:], abbreviates("save"))
}

type routedBuilder struct {
	balancer.Builder
	relays *relays
}

func (b routedBuilder) Build(cc balancer.ClientConn, o balancer.BuildOptions) balancer.Balancer {
	return b.Builder.Build(routedConn{cc, b.relays}, o)
}

type routedConn struct {
	balancer.ClientConn
	relays *relays
}

// NewSubConn gets one address, as gRPC requires of a balancer.
func (c routedConn) NewSubConn(to []resolver.Address, o balancer.NewSubConnOptions) (balancer.SubConn, error) {
	address := to[0]
	r, err := c.relays.relayTo(address.Addr)
	if err != nil {
		return nil, err
	}
	address.Addr = "unix://" + r.socket
	notify := o.StateListener
	o.StateListener = func(s balancer.SubConnState) {
		if s.ConnectionError != nil {
			s.ConnectionError = r.explain(s.ConnectionError)
		}
		notify(s)
	}
	//lint:ignore SA1019 gRPC only deprecates passing several addresses, and has no other method.
	return c.ClientConn.NewSubConn([]resolver.Address{address}, o)
}

// relays has a relay for each address that a client has asked for. They end with the process.
type relays struct {
	route Route
	dir   string
	mu    sync.Mutex
	to    map[string]*relay
}

func (s *relays) relayTo(hostPort string) (*relay, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r := s.to[hostPort]; r != nil {
		return r, nil
	}
	r := &relay{route: s.route, hostPort: hostPort, socket: filepath.Join(s.dir, strconv.Itoa(len(s.to)))}
	listener, err := net.Listen("unix", r.socket)
	if err != nil {
		return nil, fmt.Errorf("cannot create a socket for %s: %w", hostPort, err)
	}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			go r.forward(near)
		}
	}()
	s.to[hostPort] = r
	return r, nil
}

// relay passes the connections of a Unix socket on to one member.
type relay struct {
	route            Route
	hostPort, socket string
	mu               sync.Mutex
	failure          error // of the last attempt to connect
}

func (r *relay) forward(near net.Conn) {
	defer near.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute) // gRPC gives up earlier
	defer cancel()
	far, err := r.route(ctx, r.hostPort)
	r.mu.Lock()
	r.failure = err
	r.mu.Unlock()
	if err != nil {
		return
	}
	// gRPC notices a broken connection when it is closed, and has no use for one that is half open.
	go func() {
		_, _ = io.Copy(far, near)
		_ = far.Close()
	}()
	_, _ = io.Copy(near, far)
}

// explain replaces gRPC's error, which only says that the socket was closed, with the reason.
func (r *relay) explain(seen error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.failure != nil {
		seen = r.failure
	}
	return fmt.Errorf("cannot connect to %s: %w", r.hostPort, seen)
}
