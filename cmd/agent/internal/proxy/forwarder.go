package proxy

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"
)

const (
	// holdTime is how long a client waits for a server. gRPC backs off further after each connection that fails, so it
	// should be the client that gives up. Its longest attempt takes 144 s.
	holdTime   = 150 * time.Second
	retryEvery = 500 * time.Millisecond
	// firstBytes is room for what a client sends before it waits for an answer.
	firstBytes = 16 << 10
)

// Dial connects to host:port. It has its own time limit.
type Dial func(ctx context.Context, hostPort string) (net.Conn, error)

// Forwarder connects local clients to servers that its caller chooses. It carries only bytes, so TLS stays end to end.
//
// Package endpoint does more, but relies on the kernel's view of each connection, and on every member being as good as
// another. The first does not hold behind an ssh host, and the second does not for PostgreSQL.
type Forwarder struct {
	dial Dial

	mu      sync.Mutex
	servers []string
	aimed   context.Context // ends when they change
	reaim   func()
	open    map[net.Conn]string // the server of each connected client
}

// NewForwarder returns a forwarder without servers.
func NewForwarder(dial Dial) *Forwarder {
	f := &Forwarder{dial: dial, open: map[net.Conn]string{}}
	f.aimed, f.reaim = context.WithCancel(context.Background())
	return f
}

// Aim sets the servers that new clients try, in this order. It closes the connections to every server for which drop
// is true, and returns their number.
func (f *Forwarder) Aim(servers []string, drop func(server string) bool) (dropped int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.Equal(servers, f.servers) {
		f.reaim()
		f.servers = servers
		f.aimed, f.reaim = context.WithCancel(context.Background())
	}
	for client, server := range f.open {
		if drop(server) {
			client.Close()
			delete(f.open, client)
			dropped++
		}
	}
	return dropped
}

// Serve closes the listener and all connections when ctx ends, and then returns.
func (f *Forwarder) Serve(ctx context.Context, l net.Listener) {
	var clients sync.WaitGroup
	defer clients.Wait()
	defer context.AfterFunc(ctx, func() { l.Close() })()
	for {
		switch client, err := l.Accept(); {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil: // out of file descriptors, most likely
			time.Sleep(retryEvery)
		default:
			clients.Go(func() { f.forward(ctx, client) })
		}
	}
}

func (f *Forwarder) forward(ctx context.Context, client net.Conn) {
	defer client.Close()
	defer context.AfterFunc(ctx, func() { client.Close() })()
	holding, giveUp := context.WithTimeout(ctx, holdTime)
	defer giveUp()
	// Only a read tells that a client has left. Those would otherwise all connect at the end of an outage.
	sent := bufio.NewReaderSize(client, firstBytes)
	var watching sync.WaitGroup
	watching.Go(func() {
		if _, err := sent.Peek(firstBytes); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			giveUp()
		}
	})
	server := f.reach(holding, client)
	_ = client.SetReadDeadline(time.Now()) // these fail only if it is closed, which the next read reports
	watching.Wait()
	_ = client.SetReadDeadline(time.Time{})
	if server == nil {
		return
	}
	join(client, sent, server)
	f.mu.Lock()
	defer f.mu.Unlock()
	delete(f.open, client)
}

// reach keeps trying the servers for a client. It returns nil if ctx ends first.
func (f *Forwarder) reach(ctx context.Context, client net.Conn) net.Conn {
	for ctx.Err() == nil {
		if server := f.try(ctx, client); server != nil {
			return server
		}
	}
	return nil
}

// try tries each server once, and pauses if none accepts. It returns at once if the servers change.
func (f *Forwarder) try(ctx context.Context, client net.Conn) net.Conn {
	f.mu.Lock()
	servers, aimed := f.servers, f.aimed
	f.mu.Unlock()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(aimed, cancel)()
	for _, at := range servers {
		server, err := f.dial(ctx, at)
		if err != nil {
			continue
		}
		if f.attach(client, at) {
			return server
		}
		server.Close()
	}
	select {
	case <-ctx.Done():
	case <-time.After(retryEvery):
	}
	return nil
}

// attach is false if the server was dropped while the connection was being opened.
func (f *Forwarder) attach(client net.Conn, server string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	wanted := slices.Contains(f.servers, server)
	if wanted {
		f.open[client] = server
	}
	return wanted
}

// join copies in both directions, and closes both connections when either ends. sent reads from the client.
func join(client net.Conn, sent io.Reader, server net.Conn) {
	carry := func(to io.Writer, from io.Reader) {
		_, _ = io.Copy(to, from) // the two ends see for themselves that the connection has ended
		client.Close()
		server.Close()
	}
	var back sync.WaitGroup
	back.Go(func() { carry(client, server) })
	carry(server, sent)
	back.Wait()
}
