package clients

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync/atomic"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/proxy"
	"muster/integration/workload"
	"muster/internal/testtier"
)

// resumesWithin is how long a client may wait once the network is back. That allows for an election.
const resumesWithin = 10 * time.Second

// localWriter is a client of a local endpoint with default options.
type localWriter struct {
	*fleet.Writer
	dials atomic.Int32
}

func startLocalWriter(f *fleet.Fleet, on *boards.Board, identity *tls.Config) *localWriter {
	w := &localWriter{}
	dial := func(d net.Dialer, network, address string) (net.Conn, error) {
		w.dials.Add(1)
		return on.Dial(d, network, address)
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{"https://127.0.0.1:2379"}, TLS: identity,
		Context: f.T.Context(), Logger: zap.NewNop(), DialOptions: []grpc.DialOption{workload.Dial(dial).Option()}})
	if err != nil {
		f.T.Fatal(err)
	}
	w.Writer = &fleet.Writer{T: f.T,
		Writer: workload.Start(f.T, client, workload.Terms{Workers: 1, Pause: 100 * time.Millisecond, Limit: 5 * time.Second})}
	f.Eventually("writes flow", w.Reaches(1))
	return w
}

// TestOutage_ClientsDoNotBackOff switches the network off. gRPC waits longer after each connection that fails, so a
// client that keeps reconnecting during the outage would sleep long after it.
func TestOutage_ClientsDoNotBackOff(t *testing.T) {
	testtier.Extended(t)
	// A client that cannot connect tries again within the span: gRPC gives an attempt 20 s, and then pauses.
	const settling, span = 10 * time.Second, 40 * time.Second
	limits := testtier.Timed(t)
	f := fleet.New(t, 5)
	on := f.Pick(1, 2, 3, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, ReplaceAfter: fleet.ReplaceAfter}, on...)
	before := f.Members(c.Leader)
	h := proxy.NewHost(f, c.Leader)
	h.StartProxy()
	h.Puts()
	writers := map[string]*localWriter{}
	for place, b := range map[string]*boards.Board{"the leader": c.Leader, "a follower": c.Followers[0],
		"a standby": c.Standbys[0], "the proxy": h.Board} {
		writers[place] = startLocalWriter(f, b, f.TLSOf(c.Leader))
	}
	still := h.Hold()

	f.SwitchOff()
	f.Await("each board is alone", on, outside.SeesAlive(1))
	f.Throughout("the outage lasts", settling, on, outside.SeesAlive(1))
	dialed := map[string]int32{}
	for place, w := range writers {
		dialed[place] = w.dials.Load()
	}
	f.Throughout("the outage still lasts", span, on, outside.SeesAlive(1))
	for place, w := range writers {
		if n := w.dials.Load() - dialed[place]; n > 0 {
			t.Errorf("the client of %s has connected %d more times during the outage", place, n)
		}
	}

	f.SwitchOn()
	back := time.Now()
	for place, w := range writers {
		f.Eventually("writes resume at "+place, w.WroteAfter(back))
		limits.AtMost("the wait at "+place, w.FirstAfter(back), resumesWithin)
		w.Stop()
	}
	still("after the outage")
	// The outage was longer than replace_after, and that must cost no voter its place.
	f.AwaitRoles("the fleet is whole", on, outside.Settled(3, 1), outside.SeesAlive(4))
	f.AwaitMembers("the voters are the same", c.Leader, fleet.SameIDs(before))
}

// TestOutage_TheLastVoterIsRead takes two of three voters away. The owner can still read and save what the third has,
// also through a standby, and through a proxy that starts only then.
func TestOutage_TheLastVoterIsRead(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 5)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3}, f.Pick(1, 2, 3, 4)...)
	survivor, standby := c.Followers[0], c.Standbys[0]
	h := proxy.NewHost(f, c.Leader)
	f.Etcdctl(survivor, "put", "key", "kept")

	// Gossip goes on showing the others as healthy, so the endpoints stop using the survivor.
	for _, other := range fleet.Without(c.Voters, survivor) {
		f.Drop(other.Index, survivor.Index, 2380)
		f.Drop(survivor.Index, other.Index, 2380)
	}
	for _, b := range []*boards.Board{survivor, standby} {
		f.Eventually("the endpoint leads to the others", f.Accepts(b, "other", "key"))
	}
	f.Await("the standby sees that the survivor has no leader", []*boards.Board{standby},
		outside.Each(fleet.HealthyMembers(2)))
	boards.Vanish(fleet.Without(c.Voters, survivor)...)
	f.Await("gossip has given the others up", []*boards.Board{survivor, standby}, outside.SeesAlive(2))

	h.StartProxy()
	for _, b := range []*boards.Board{survivor, standby, h.Board} {
		client, err := workload.Client(t.Context(), b.Dial, f.TLSOf(survivor), fleet.CallLimit, []string{"https://127.0.0.1:2379"})
		if err != nil {
			t.Fatal(err)
		}
		defer client.Close()
		f.Eventually("a serializable read on "+b.Hostname, func(ctx context.Context) error {
			r, err := client.Get(ctx, "key", clientv3.WithSerializable())
			if err == nil && (len(r.Kvs) != 1 || string(r.Kvs[0].Value) != "kept") {
				return fmt.Errorf("it finds %v", r.Kvs)
			}
			return err
		})
	}
	f.AwaitAnswer(survivor, "snapshot save /tmp/last.db", 1, "agent etcdctl snapshot save FILE")
	f.Etcdctl(survivor, "snapshot", "save", "/tmp/last.db")
	f.Must(survivor, "agent", "etcdutl", "snapshot", "status", "/tmp/last.db")
}
