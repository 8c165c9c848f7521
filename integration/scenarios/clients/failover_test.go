package clients

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/internal/testtier"
)

// patientPut is a put of a client that has no deadline of its own.
type patientPut struct {
	key  string
	took time.Duration
	err  error
}

// putsAround has each client put new keys from before an event until twenty more puts of each have succeeded after it.
// A client waits for each answer; with overlap it begins a put after each such pause instead.
func putsAround(f *fleet.Fleet, clients []*clientv3.Client, overlap time.Duration, event func()) [][]patientPut {
	f.T.Helper()
	puts, succeeded := make([][]patientPut, len(clients)), make([]atomic.Int64, len(clients))
	var mu sync.Mutex
	var running sync.WaitGroup
	ctx, stop := context.WithCancel(f.T.Context())
	defer running.Wait()
	defer stop()
	prefix := time.Now().UnixNano()
	for i, client := range clients {
		put := func(n int) {
			ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
			defer cancel()
			key, begun := fmt.Sprintf("patient/%x/%d/%d", prefix, i, n), time.Now()
			_, err := client.Put(ctx, key, "")
			if err == nil {
				succeeded[i].Add(1)
			}
			mu.Lock()
			defer mu.Unlock()
			puts[i] = append(puts[i], patientPut{key, time.Since(begun), err})
		}
		running.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				if overlap > 0 {
					running.Go(func() { put(n) })
				} else {
					put(n)
				}
				time.Sleep(max(overlap, 5*time.Millisecond))
			}
		})
	}
	flow := func() {
		for i := range succeeded {
			want := succeeded[i].Load() + fleet.Flow
			f.Eventually("puts flow", func(context.Context) error {
				if got := succeeded[i].Load(); got < want {
					return fmt.Errorf("client %d has %d puts acknowledged, want %d", i, got, want)
				}
				return nil
			})
		}
	}
	flow()
	event()
	flow()
	return puts
}

// outcomes counts the puts that ended with the leader's failure, and returns the longest wait. etcd by itself gives
// that error only on the member that has won the election, and other timeouts elsewhere: those fail the test.
func outcomes(t testing.TB, puts []patientPut) (lost int, longest time.Duration) {
	t.Helper()
	for _, p := range puts {
		longest = max(longest, p.took)
		if errors.Is(p.err, rpctypes.ErrTimeoutDueToLeaderFail) {
			lost++
		} else if p.err != nil {
			t.Errorf("put %s after %v: %v", p.key, p.took, p.err)
		}
	}
	return lost, longest
}

func localClients(f *fleet.Fleet, on []*boards.Board) (clients []*clientv3.Client) {
	for _, b := range on {
		clients = append(clients, f.LocalClient(b))
	}
	return clients
}

// TestFailover_APendingPutEnds wants both survivors to end the puts that they had sent to the dead leader.
func TestFailover_APendingPutEnds(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3})
	clients := localClients(f, c.Followers)
	// The puts overlap, because a single one may have reached the survivors' logs, and then succeeds.
	for i, puts := range putsAround(f, clients, 25*time.Millisecond, func() { boards.Vanish(c.Leader) }) {
		lost, longest := outcomes(t, puts)
		t.Logf("follower %d: longest wait %v", i, longest)
		if lost == 0 {
			t.Errorf("follower %d ended no put with %q", i, rpctypes.ErrTimeoutDueToLeaderFail)
		}
	}
}

// TestFailover_SlowCards wants every put that survives a change of the leader to succeed, although a commit takes
// longer than any short, fixed grace: a put that ended with an error must not be stored.
func TestFailover_SlowCards(t *testing.T) {
	testtier.Extended(t)
	f := fleet.NewWithDisks(t, 3)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, AutoTiming: true,
		Etcd: []string{"heartbeat: 100ms", "election: 2s"}})
	for _, b := range c.Voters {
		b.ThrottleDisk(30)
	}
	check := func(what string, on []*boards.Board, event func()) (lost int) {
		clients := localClients(f, on)
		for i, puts := range putsAround(f, clients, 40*time.Millisecond, event) {
			n, longest := outcomes(t, puts)
			lost += n
			t.Logf("%s, client %d: %d puts, %d lost, usual wait %v, longest %v", what, i, len(puts), n, puts[10].took,
				longest)
			stored, err := clients[i].Get(t.Context(), "patient/", clientv3.WithPrefix())
			if err != nil {
				t.Fatal(err)
			}
			keys := map[string]bool{}
			for _, kv := range stored.Kvs {
				keys[string(kv.Key)] = true
			}
			for _, p := range puts {
				if keys[p.key] != (p.err == nil) {
					t.Errorf("%s: put %s ended after %v with %v; stored: %v", what, p.key, p.took, p.err, keys[p.key])
				}
			}
		}
		return lost
	}
	check("hand-over", c.Followers, func() { f.MoveLeader(c.Followers[0], c.Voters...) })
	c = f.AwaitRoles("handed over", c.Voters, outside.Settled(3, 0))
	if check("power cut", c.Followers, func() { boards.Vanish(c.Leader) }) == 0 {
		t.Error("no put was lost with the leader, so the scenario shows nothing")
	}
}
