package clients

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// register is the state of one key. The version counts its writes, so a write that is applied twice shows.
type register struct {
	value   string
	version int64
}

// registerCall is one call of a client. No two calls write the same value.
type registerCall struct {
	put       string   // "": a read
	ifVersion int64    // of a conditional put; -1: none
	saw       register // before the call took effect
	err       error
	from, to  int64 // nanoseconds
}

// registerModel is one key as a sequential program sees it.
var registerModel = porcupine.Model{
	Init: func() any { return register{} },
	Step: func(state, input, _ any) (bool, any) {
		r, c := state.(register), input.(registerCall)
		if c.put == "" || c.ifVersion >= 0 && c.ifVersion != r.version {
			return c.saw == r, r
		}
		return c.saw == r, register{c.put, r.version + 1}
	},
}

func linearizable(calls []registerCall) porcupine.CheckResult {
	var history []porcupine.Operation
	for _, c := range calls {
		history = append(history, porcupine.Operation{Input: c, Call: c.from, Return: c.to})
	}
	return porcupine.CheckOperationsTimeout(registerModel, history, fleet.Patience)
}

// registerClients call one key, each one call at a time.
type registerClients struct {
	key       string
	retry     bool // the planted fault: a write with an unknown outcome is sent again
	begun     time.Time
	seed      uint64
	succeeded atomic.Int64
	ended     atomic.Int64 // by a leader's failure
	lost      atomic.Int64 // answers to writes that were stored
	mu        sync.Mutex
	calls     []registerCall
}

var errAnswerLost = errors.New("the answer was lost")

func (r *registerClients) run(ctx context.Context, client *clientv3.Client, name int) {
	var version int64
	random := rand.New(rand.NewPCG(r.seed, uint64(name)))
	for n := 1; ctx.Err() == nil; n++ {
		c := registerCall{ifVersion: -1, from: int64(time.Since(r.begun))}
		if kind := random.IntN(3); kind > 0 {
			if c.put = fmt.Sprintf("%d/%d", name, n); kind == 2 {
				c.ifVersion = version
			}
		}
		c.saw, c.err = r.call(client, c)
		// A power cut loses the answer to a stored write only now and then. The planted faults need one in every run.
		if c.err == nil && n%50 == 0 {
			c.err = errAnswerLost
			if c.put != "" && c.ifVersion < 0 {
				r.lost.Add(1)
			}
		}
		for r.retry && c.err != nil && ctx.Err() == nil {
			c.saw, c.err = r.call(client, c)
			time.Sleep(20 * time.Millisecond)
		}
		if c.to = int64(time.Since(r.begun)); c.err == nil {
			version = c.saw.version
			r.succeeded.Add(1)
		} else if errors.Is(c.err, rpctypes.ErrTimeoutDueToLeaderFail) {
			r.ended.Add(1)
		}
		r.mu.Lock()
		r.calls = append(r.calls, c)
		r.mu.Unlock()
		time.Sleep(time.Duration(random.Int64N(int64(30 * time.Millisecond))))
	}
}

func (r *registerClients) call(client *clientv3.Client, c registerCall) (register, error) {
	ctx, cancel := context.WithTimeout(client.Ctx(), 5*time.Second)
	defer cancel()
	var read *clientv3.GetResponse
	if get := clientv3.OpGet(r.key); c.put == "" {
		done, err := client.Do(ctx, get)
		if err != nil {
			return register{}, err
		}
		read = done.Get()
	} else {
		txn := client.Txn(ctx)
		if c.ifVersion >= 0 {
			txn = txn.If(clientv3.Compare(clientv3.Version(r.key), "=", c.ifVersion))
		}
		done, err := txn.Then(get, clientv3.OpPut(r.key, c.put)).Else(get).Commit()
		if err != nil {
			return register{}, err
		}
		read = (*clientv3.GetResponse)(done.Responses[0].GetResponseRange())
	}
	if len(read.Kvs) == 0 {
		return register{}, nil
	}
	return register{string(read.Kvs[0].Value), read.Kvs[0].Version}, nil
}

// resolved returns the calls that had an effect or an answer. The key's history tells which writes with an unknown
// outcome were stored: they may have taken effect at any time after their start. Without the history the checker would
// try every subset of them. A write that is left out although some call saw it fails the check.
func (r *registerClients) resolved(f *fleet.Fleet, client *clientv3.Client) (calls []registerCall) {
	f.T.Helper()
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
	defer cancel()
	if _, err := client.Put(ctx, r.key, "end"); err != nil {
		f.T.Fatal(err)
	}
	before, last := map[string]register{}, register{}
	for changes := client.Watch(ctx, r.key, clientv3.WithRev(1)); last.value != "end"; {
		batch, open := <-changes
		if !open || batch.Err() != nil {
			f.T.Fatalf("read the history of %s: %v, %v", r.key, batch.Err(), ctx.Err())
		}
		for _, e := range batch.Events {
			before[string(e.Kv.Value)], last = last, register{string(e.Kv.Value), e.Kv.Version}
		}
	}
	for _, c := range r.calls {
		if c.err != nil {
			var stored bool
			if c.saw, stored = before[c.put]; !stored {
				continue
			}
			c.to = math.MaxInt64
		}
		calls = append(calls, c)
	}
	return calls
}

// TestLinearizable_WhileLeadersDie has clients on every local endpoint and on every member's port read and write one
// key while leaders lose power or hand over. Two faulty clients show that the check can fail.
func TestLinearizable_WhileLeadersDie(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3})
	clients := localClients(f, f.Boards())
	for _, url := range fleet.ClientURLs(c.Voters) {
		client, err := workload.Client(t.Context(), f.Dial, f.TLSOf(c.Leader), fleet.PutLimit, []string{url})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		clients = append(clients, client)
	}
	seed := fleet.Seed(t, rand.Uint64())
	honest := &registerClients{key: "honest", begun: time.Now(), seed: seed}
	retrying := &registerClients{key: "retrying", begun: time.Now(), seed: seed, retry: true}
	var running sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer running.Wait()
	defer stop()
	for i, client := range clients {
		running.Go(func() { honest.run(ctx, client, i) })
		running.Go(func() { retrying.run(ctx, client, i) })
	}
	flow := func() {
		want := honest.succeeded.Load() + 200
		f.Eventually("calls flow", func(context.Context) error {
			if got := honest.succeeded.Load(); got < want {
				return fmt.Errorf("%d calls succeeded, want %d", got, want)
			}
			return nil
		})
	}
	rounds := 1
	if testtier.IsLong() {
		rounds = 4
	}
	// The check needs a write that a failover ended, and the planted faults need lost answers.
	enough := func() bool { return honest.ended.Load() > 0 && min(honest.lost.Load(), retrying.lost.Load()) >= 2 }
	for n := 0; n < rounds || n < 8 && !enough(); n++ {
		flow()
		boards.Vanish(c.Leader)
		flow()
		f.Return(c.Leader)
		c = f.AwaitRoles("the board is back", f.Boards(), outside.Settled(3, 1))
		f.MoveLeader(c.Followers[0], c.Voters...)
		c = f.AwaitRoles("handed over", f.Boards(), outside.Settled(3, 1))
	}
	flow()
	stop()
	running.Wait()

	reader, ended := f.LocalClient(c.Leader), honest.ended.Load()
	t.Logf("%d calls, %d succeeded, %d ended by a leader's failure", len(honest.calls), honest.succeeded.Load(), ended)
	if ended == 0 {
		t.Error("no write ended by a leader's failure, so the scenario shows nothing")
	}
	calls := honest.resolved(f, reader)
	if got := linearizable(calls); got != porcupine.Ok {
		t.Errorf("the history is not linearizable: %v", got)
	}
	answered := slices.DeleteFunc(calls, func(c registerCall) bool { return c.err != nil })
	if got := linearizable(answered); got != porcupine.Illegal {
		t.Errorf("a client that takes an unknown outcome for a failure was not caught: %v", got)
	}
	if got := linearizable(retrying.resolved(f, reader)); got != porcupine.Illegal {
		t.Errorf("a client that repeats writes was not caught: %v", got)
	}
}
