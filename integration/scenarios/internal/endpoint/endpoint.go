// Package endpoint has clients that use a board's local endpoint, and the limits on how long they may wait.
package endpoint

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/workload"
	"muster/internal/testtier"
)

const (
	// endsWithin is how long an agent that is told to end may take: its etcd hands over, and nothing else is waited
	// for.
	endsWithin = 15 * time.Second
	// goesOnWithin is how long a program on a board may wait for its next write when its member goes away: the kernel
	// gives the connection up after 3 s, and there may be an election.
	goesOnWithin = 10 * time.Second
)

// WriteAt starts a writer on a board that knows nothing but the board's local endpoint.
func WriteAt(f *fleet.Fleet, b *boards.Board) *fleet.Writer {
	f.T.Helper()
	client, err := workload.Client(f.T.Context(), b.Dial, f.TLSOf(b), fleet.PutLimit, []string{f.EnvOf(b, "ENDPOINTS")})
	if err != nil {
		f.T.Fatal(err)
	}
	w := &fleet.Writer{Writer: workload.Start(f.T, client, fleet.WriterTerms), T: f.T}
	f.Eventually(fmt.Sprintf("writes flow through the local endpoint of board %d", b.Index), w.Reaches(fleet.Flow))
	return w
}

// MustGoOn wants writes to have flowed again since the event, with no longer gap than goesOnWithin.
func MustGoOn(w *fleet.Writer, limits testtier.Limits, event time.Time) {
	w.T.Helper()
	ctx, cancel := context.WithTimeout(w.T.Context(), fleet.Patience)
	defer cancel()
	if err := w.UntilSteady(ctx, event.Add(goesOnWithin)); err != nil {
		w.T.Error(err)
	}
	limits.AtMost("the longest time without a write", w.GapBetween(event, time.Now()), goesOnWithin)
}

// MustEnd tells a board's agent to end and wants it gone soon.
func MustEnd(f *fleet.Fleet, limits testtier.Limits, b *boards.Board) {
	f.T.Helper()
	begin := time.Now()
	f.StopAgent(b)
	limits.AtMost(fmt.Sprintf("the end of the agent of board %d", b.Index), time.Since(begin), endsWithin)
	if strings.Contains(b.Log(), "did not stop in time") {
		f.T.Errorf("a part of the agent of board %d did not end", b.Index)
	}
}

// Connections are clients that are connected to a local endpoint and say nothing more.
type Connections []net.Conn

// Close closes all connections.
func (c Connections) Close() {
	for _, conn := range c {
		conn.Close()
	}
}

// IdleClients connects n times to a board's local endpoint, as any of its users may. Each says a byte, so that it gets
// a member.
func IdleClients(f *fleet.Fleet, b *boards.Board, n int) Connections {
	f.T.Helper()
	var c Connections
	f.T.Cleanup(func() { c.Close() })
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

// Writers are clients on the local endpoints of several boards.
type Writers []*fleet.Writer

// Acknowledged is the number of acknowledged puts of all writers.
func (all Writers) Acknowledged() (n int) {
	for _, w := range all {
		n += w.Acknowledged()
	}
	return n
}

// Stalls waits until all write steadily, and returns each one's longest stall since an event, the shortest first.
func (all Writers) Stalls(f *fleet.Fleet, event time.Time) (stalls []time.Duration) {
	f.T.Helper()
	for _, w := range all {
		f.Eventually("writes flow again", func(ctx context.Context) error { return w.UntilSteady(ctx, event) })
		stalls = append(stalls, w.GapBetween(event, time.Now()).Round(100*time.Millisecond))
	}
	slices.Sort(stalls)
	return stalls
}

// Stop ends the writers and checks their writes.
func (all Writers) Stop() {
	for _, w := range all {
		w.Stop()
	}
}

// WriteOnEach starts a slow writer on each of the boards.
func WriteOnEach(f *fleet.Fleet, on []*boards.Board) (all Writers) {
	f.T.Helper()
	for _, b := range on {
		client, err := workload.Client(f.T.Context(), b.Dial, f.TLSOf(b), fleet.PutLimit,
			[]string{f.EnvOf(b, "ENDPOINTS")})
		if err != nil {
			f.T.Fatal(err)
		}
		w := &fleet.Writer{T: f.T, Writer: workload.Start(f.T, client,
			workload.Terms{Workers: 1, Pause: 100 * time.Millisecond, Limit: fleet.PutLimit})}
		f.Eventually("writes flow", w.Reaches(1))
		all = append(all, w)
	}
	return all
}
