package clients

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// TestFailover_EachKindOfCallAtTheLocalEndpoint sends calls to a leader that has just lost power. Writes end with its
// failure on both survivors, and reads and renewals get their answer.
func TestFailover_EachKindOfCallAtTheLocalEndpoint(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 3)
	// All calls must begin before the survivors miss their leader, also on a busy machine.
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, AutoTiming: true,
		Etcd: []string{"heartbeat: 100ms", "election: 3s"}})
	f.Must(c.Leader, "agent", "access", "off") // otherwise the JSON gateway refuses the boards' certificates
	ctx, cancel := context.WithTimeout(t.Context(), 2*fleet.Patience)
	defer cancel()
	type call struct {
		name string
		do   func() error
		want error
	}
	var calls []call
	for _, b := range c.Followers {
		client, post := f.LocalClient(b), jsonPoster(ctx, f, b)
		lease, err := client.Grant(ctx, 600)
		if err = errors.Join(err, post("range")); err != nil {
			t.Fatal(err)
		}
		leases, lost := pb.NewLeaseClient(client.ActiveConnection()), rpctypes.ErrTimeoutDueToLeaderFail
		for _, c := range []call{
			{"delete", func() error { return fleet.ErrorOf(client.Delete(ctx, "k")) }, lost},
			{"txn", func() error { return fleet.ErrorOf(client.Txn(ctx).Then(clientv3.OpPut("k", "")).Commit()) }, lost},
			{"grant", func() error { return fleet.ErrorOf(leases.LeaseGrant(ctx, &pb.LeaseGrantRequest{TTL: 60})) }, lost},
			{"JSON put", func() error { return post("put") }, lost},
			{"get", func() error { return fleet.ErrorOf(client.Get(ctx, "k")) }, nil},
			{"JSON range", func() error { return post("range") }, nil},
			{"keep alive", func() error { return fleet.ErrorOf(client.KeepAliveOnce(ctx, lease.ID)) }, nil},
		} {
			c.name += " on " + b.Hostname
			calls = append(calls, c)
		}
	}
	boards.Vanish(c.Leader)
	var running sync.WaitGroup
	for _, c := range calls {
		running.Go(func() {
			if err := rpctypes.Error(c.do()); !errors.Is(err, c.want) {
				t.Errorf("%s: %v, want %v", c.name, err, c.want)
			}
		})
	}
	running.Wait()
}

// jsonPoster returns a function that makes a call about one key to the JSON gateway at a board's local endpoint.
func jsonPoster(ctx context.Context, f *fleet.Fleet, b *boards.Board) func(verb string) error {
	url := f.EnvOf(b, "ENDPOINTS") + "/v3/kv/"
	transport := &http.Transport{TLSClientConfig: f.TLSOf(b), DisableKeepAlives: true,
		DialContext: func(_ context.Context, network, address string) (net.Conn, error) {
			return b.Dial(net.Dialer{}, network, address)
		}}
	return func(verb string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url+verb, strings.NewReader(`{"key":"aw=="}`))
		if err != nil {
			return err
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		switch {
		case err != nil || response.StatusCode == http.StatusOK:
			return err
		case strings.Contains(string(text), rpctypes.ErrTimeoutDueToLeaderFail.Error()):
			return rpctypes.ErrGRPCTimeoutDueToLeaderFail
		}
		return fmt.Errorf("%s: %s", response.Status, text)
	}
}
