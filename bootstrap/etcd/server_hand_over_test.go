package etcd

import (
	"context"
	"crypto/x509"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
)

// patientMembers are three members with TLS, whose raft timing leaves a busy machine enough time for each step.
func patientMembers(t *testing.T) []Config {
	t.Helper()
	cs := members(t, 3, certificates(t))
	for i := range cs {
		cs[i].Heartbeat, cs[i].Election = time.Second, 10*time.Second
	}
	return cs
}

// keepWriting puts through a client without a pause, and fails the test for each put that fails. flows waits until
// further puts have been acknowledged.
func keepWriting(t *testing.T, c *Client) (flows, stop func()) {
	t.Helper()
	var writers sync.WaitGroup
	var acknowledged atomic.Int64
	running, cancel := context.WithCancel(t.Context())
	for range 4 {
		writers.Go(func() {
			for running.Err() == nil {
				ctx, cancel := context.WithTimeout(context.Background(), bound)
				_, err := c.c.Put(ctx, "key", "value")
				cancel()
				if err != nil {
					t.Errorf("a put failed: %v", err)
					return
				}
				acknowledged.Add(1)
			}
		})
	}
	flows = func() {
		t.Helper()
		before := acknowledged.Load()
		eventually(t, "writes flow", func() bool { return t.Failed() || acknowledged.Load() > before+20 })
	}
	return flows, func() { cancel(); writers.Wait() }
}

// TestHandOverFailsNoWrite: a leader silently drops what its followers forward while it hands over.
func TestHandOverFailsNoWrite(t *testing.T) {
	t.Parallel()
	cs := patientMembers(t)
	_, ready := spawnAll(t, cs)
	mover, err := Dial(ClientConfig{Endpoints: []string{cs[0].ClientURL}, CA: cs[0].CA, Cert: cs[0].Cert, Key: cs[0].Key,
		RequestTimeout: bound})
	if err != nil {
		t.Fatal(err)
	}
	defer mover.Close()
	leader := awaitLeader(soon(t), t, mover, cs)
	flows, stop := keepWriting(t, dial(t, cs...))
	defer stop()
	for range 3 {
		flows()
		successor := (leader + 1) % len(cs)
		if err := mover.MoveLeader(soon(t), cs[leader].ClientURL, ready[successor].MemberID); err != nil {
			t.Fatal(err)
		}
		leader = successor
	}
	flows()
}

// TestOnlyRootPausesWrites asks a follower for a pause, and never ends the request.
func TestOnlyRootPausesWrites(t *testing.T) {
	t.Parallel()
	a := newAuthority(t)
	board, _ := a.board(t)
	root, _ := a.issue(t, RootUser, &x509.Certificate{})
	cs := unhurried(members(t, 2, board))
	spawnAll(t, cs)
	asOther := cs[1-awaitLeader(soon(t), t, dial(t, cs...), cs)]
	asRoot := asOther
	asRoot.Cert, asRoot.Key = root.Cert, root.Key
	other, admin := dial(t, asOther), dial(t, asRoot)
	enableAuth(t, admin.c)
	put := func(limit time.Duration) error {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		_, err := admin.c.Put(ctx, "key", "value")
		return err
	}

	pauseWrites(t.Context(), []*grpc.ClientConn{other.c.ActiveConnection()}, bound)
	if err := put(cs[0].Election / 2); err != nil {
		t.Errorf("a user without the role root has paused the writes: %v", err)
	}
	pausing, resume := context.WithCancel(t.Context())
	pauseWrites(pausing, []*grpc.ClientConn{admin.c.ActiveConnection()}, bound)
	if put(time.Second) == nil {
		t.Error("root has not paused the writes")
	}
	resume()
	if err := put(cs[0].Election / 2); err != nil {
		t.Errorf("the pause outlasts its request: %v", err)
	}
}

// TestRequestedStopFailsNoWrite stops a follower under a client that knows all members. Its watch keeps the connections
// open, as those of most applications do.
func TestRequestedStopFailsNoWrite(t *testing.T) {
	t.Parallel()
	cs := patientMembers(t)
	children, _ := spawnAll(t, cs)
	all := dial(t, cs...)
	follower := (awaitLeader(soon(t), t, all, cs) + 1) % len(cs)
	<-dial(t, cs[follower]).c.Watch(soon(t), "other", clientv3.WithCreatedNotify())
	flows, stop := keepWriting(t, all)
	defer stop()
	flows()
	if err := children[follower].Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	flows()
	if exit := children[follower].Exit(); exit.Kind != ExitRequested {
		t.Errorf("the member ended as %v", exit)
	}
}
