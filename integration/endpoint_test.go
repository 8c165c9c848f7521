package integration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
)

const (
	// endsWithin is how long an agent that is told to end may take: its etcd hands over, and nothing else is waited
	// for.
	endsWithin = 15 * time.Second
	// goesOnWithin is how long a program on a board may wait for its next write when its member goes away: the kernel
	// gives the connection up after 3 s, and there may be an election.
	goesOnWithin = 10 * time.Second
)

// writeAt starts a writer on a board that knows nothing but the board's local endpoint.
func writeAt(f *fleet.Fleet, b *boards.Board) *fleet.Writer {
	f.T.Helper()
	client, err := workload.Client(f.T.Context(), b.Dial, f.TLSOf(b), fleet.PutLimit, []string{f.EnvOf(b, "ENDPOINTS")})
	if err != nil {
		f.T.Fatal(err)
	}
	w := &fleet.Writer{Writer: workload.Start(f.T, client, fleet.WriterTerms), T: f.T}
	f.Eventually(fmt.Sprintf("writes flow through the local endpoint of board %d", b.Index), w.Reaches(fleet.Flow))
	return w
}

// mustGoOn wants writes to have flowed again since the event, with no longer gap than goesOnWithin.
func mustGoOn(w *fleet.Writer, event time.Time) {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(w.T.Context(), fleet.Patience)
	defer cancel()
	if err := w.UntilSteady(ctx, event.Add(goesOnWithin)); err != nil {
		w.T.Error(err)
	}
	gap := w.GapBetween(event, time.Now())
	w.T.Logf("longest time without a write: %v", gap.Round(10*time.Millisecond))
	if gap > goesOnWithin {
		w.T.Errorf("a client waited %v, want at most %v", gap, goesOnWithin)
	}
}

// mustEnd tells a board's agent to end and wants it gone soon.
func mustEnd(f *fleet.Fleet, b *boards.Board) {
	f.T.Helper()
	begin := time.Now()
	f.StopAgent(b)
	if took := time.Since(begin); took > endsWithin {
		f.T.Errorf("the agent of board %d took %v to end, want at most %v", b.Index, took, endsWithin)
	}
	if strings.Contains(b.Log(), "does not end") {
		f.T.Errorf("a part of the agent of board %d did not end", b.Index)
	}
}

// TestSilent_AMemberBehindOpenConnections takes the member away that a standby's clients use: no packet tells them.
func TestSilent_AMemberBehindOpenConnections(t *testing.T) {
	fleet.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	standby := c.Standbys[0]
	w := writeAt(f, standby)
	used := memberBehind(f, localClient(f, standby))
	event := time.Now()
	boards.Vanish(used)
	mustGoOn(w, event)
	w.Stop()
	mustEnd(f, standby)
}

// crowd is clients that are connected to a local endpoint and say nothing more.
type crowd []net.Conn

func (c crowd) close() {
	for _, conn := range c {
		conn.Close()
	}
}

// idleClients connects n times to a board's local endpoint, as any of its users may. Each says a byte, so that it gets
// a member.
func idleClients(f *fleet.Fleet, b *boards.Board, n int) crowd {
	f.T.Helper()
	var c crowd
	f.T.Cleanup(func() { c.close() })
	if err := b.InNetwork(func() error {
		for range n {
			conn, err := net.DialTimeout("tcp", "127.0.0.1:2379", fleet.CallLimit)
			if err != nil {
				return err
			}
			c = append(c, conn)
			// An endpoint that is full may have closed it by now.
			if _, err := conn.Write([]byte{0x16}); err != nil && !errors.Is(err, syscall.EPIPE) &&
				!errors.Is(err, syscall.ECONNRESET) {
				return err
			}
		}
		return nil
	}); err != nil {
		f.T.Fatalf("after %d connections: %v", len(c), err)
	}
	return c
}

// TestStatus_BesideTenThousandIdleConnections wants idle connections of any local user to keep neither the agent from
// answering nor other programs from the cluster.
func TestStatus_BesideTenThousandIdleConnections(t *testing.T) {
	fleet.Long(t)
	f := fleet.NewAlone(t, 1)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	b := c.Leader
	w := writeAt(f, b)
	idle := idleClients(f, b, 10_000)
	if _, err := fleet.Printed(t.Context(), b); err != nil {
		t.Error(err)
	}
	f.Etcdctl(b, "put", "by", "a new client")
	w.StopWithoutFailures()
	if strings.Contains(b.Log(), "too many open files") {
		t.Error("the agent had no descriptors left")
	}
	idle.close()
	mustEnd(f, b)
}

// localClient is a client on a board which knows nothing but the board's local endpoint.
func localClient(f *fleet.Fleet, b *boards.Board) *clientv3.Client {
	f.T.Helper()
	endpoint := f.EnvOf(b, "ENDPOINTS")
	if !strings.HasPrefix(endpoint, "https://127.0.0.1:") || strings.Contains(endpoint, ",") {
		f.T.Fatalf("endpoints %q: want the local one", endpoint)
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: []string{endpoint}, TLS: f.TLSOf(b), Context: f.T.Context(), Logger: zap.NewNop(),
		DialOptions: []grpc.DialOption{workload.Dial(b.Dial).Option()},
	})
	if err != nil {
		f.T.Fatal(err)
	}
	f.T.Cleanup(func() {
		if err := client.Close(); err != nil && !errors.Is(err, context.Canceled) {
			f.T.Error(err)
		}
	})
	return client
}

// memberBehind is the board whose member answers the client.
func memberBehind(f *fleet.Fleet, client *clientv3.Client) *boards.Board {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
	defer cancel()
	put, err := client.Put(ctx, "who", "answers")
	if err != nil {
		f.T.Fatal(err)
	}
	list, err := client.MemberList(ctx)
	if err != nil {
		f.T.Fatal(err)
	}
	for _, m := range list.Members {
		for _, b := range f.Boards() {
			if m.ID == put.Header.MemberId && m.PeerURLs[0] == fmt.Sprintf("https://%s:2380", b.Address()) {
				return b
			}
		}
	}
	f.T.Fatalf("member %x, which answered, is not among %v", put.Header.MemberId, list.Members)
	return nil
}
