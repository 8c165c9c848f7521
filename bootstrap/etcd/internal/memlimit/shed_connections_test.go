package memlimit

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"muster/bootstrap/etcd/internal/admission"
)

func TestConnectionsToShed(t *testing.T) {
	all := func() []connection {
		return []connection{{0, 5, "modest", 200 << 10}, {0, 4, "greedy", 4 << 20}, {0, 1, "greedy", 10},
			{0, 3, "greedy", 0}, {0, 2, "greedy", 5 << 20}}
	}
	for name, tt := range map[string]struct {
		closed []connection
		want   []uint64
	}{
		"within the limit":       {surplus(all(), 5), nil},
		"beyond the limit":       {surplus(all(), 3), []uint64{3, 4}},
		"memory runs out":        {heaviest(all()), []uint64{2, 4}},
		"no client is the cause": {heaviest(all()[2:4]), nil},
	} {
		var got []uint64
		for _, c := range tt.closed {
			got = append(got, c.socket)
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s: sockets %v are closed, want %v", name, got, tt.want)
		}
	}
}

// connect returns both ends of a connection, and the descriptor of the server's.
func connect(t *testing.T) (client, server net.Conn, fd int) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if client, err = net.Dial("tcp", l.Addr().String()); err != nil {
		t.Fatal(err)
	}
	if server, err = l.Accept(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(); server.Close() })
	raw, err := server.(*net.TCPConn).SyscallConn()
	if err == nil {
		err = raw.Control(func(n uintptr) { fd = int(n) })
	}
	if err != nil {
		t.Fatal(err)
	}
	return client, server, fd
}

// The last collection has seen a small heap, and the next one does not come in time.
func TestHeavyClientIsClosedBetweenCollections(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports a connection's traffic")
	}
	_, heavy, heavyFD := connect(t)
	_, modest, modestFD := connect(t)
	s := NewShedder(512<<20, func(visit func(int)) error { visit(heavyFD); visit(modestFD); return nil },
		&admission.Gate{}, zap.NewNop())
	runtime.GC()
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	if s.nearlyFull() {
		t.Fatal("an empty heap counts as full")
	}
	arrived := make([]byte, 420<<20)
	ctx, stop := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	watching.Go(func() { s.Watch(ctx) })
	_ = heavy.SetWriteDeadline(time.Now().Add(20 * time.Second)) // the write fails too if this does
	_, err := heavy.Write(arrived)
	stop()
	watching.Wait()
	if err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the client that does not read is still connected: %v", err)
	}
	if _, err := modest.Write([]byte("x")); err != nil {
		t.Errorf("the modest client was closed: %v", err)
	}
}

// The heap has become critical within one collection, so the shedder has not counted the connections before.
func TestPastTrafficIsNotBlamed(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux reports a connection's traffic")
	}
	client, server, fd := connect(t)
	send := func() {
		go func() { _, _ = client.Write(make([]byte, 4*heavyTraffic)) }() // the read fails too if this does
		if _, err := io.CopyN(io.Discard, server, 4*heavyTraffic); err != nil {
			t.Fatal(err)
		}
	}
	s := NewShedder(64<<20, func(visit func(int)) error { visit(fd); return nil }, &admission.Gate{}, zap.NewNop())
	send()
	held := make([]byte, 48<<20)
	defer runtime.KeepAlive(held)
	runtime.GC()
	s.Shed()
	if _, err := server.Write([]byte("x")); err != nil {
		t.Fatalf("the client was closed for what it had sent before the memory ran out: %v", err)
	}
	send()
	s.Shed()
	if _, err := server.Write([]byte("x")); err == nil {
		t.Error("the client that keeps sending is still connected")
	}
}
