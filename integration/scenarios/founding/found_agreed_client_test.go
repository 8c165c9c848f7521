package founding

import (
	"context"
	"net"
	"strconv"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/workload"
)

// checkClient talks to the voters with clientv3 from within a board's network, and shows that the ports take
// nothing but a certificate of this fleet.
func checkClient(f *fleet.Fleet, seen []outside.Status) {
	f.T.Helper()
	from := f.Board(1)
	config := f.TLSOf(from)
	var endpoints []string
	for i, s := range seen {
		if s.Board.Role == "voter" {
			endpoints = append(endpoints, net.JoinHostPort(f.Board(i+1).Address(), "2379"))
		}
	}
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, TLS: config, DialTimeout: fleet.Patience, Context: f.T.Context(),
		DialOptions: []grpc.DialOption{workload.Dial(from.Dial).Option()},
	})
	if err != nil {
		f.T.Fatal(err)
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(f.T.Context(), fleet.Patience)
	defer cancel()
	put, err := client.Put(ctx, "by-clientv3", "yes")
	if err != nil {
		f.T.Fatalf("put by clientv3: %v", err)
	}
	// As etcd prints its IDs: without leading zeros (types.ID.String).
	if got := strconv.FormatUint(put.Header.ClusterId, 16); got != seen[0].ClusterID() {
		f.T.Errorf("etcd says cluster %s, the agents computed %s", got, seen[0].ClusterID())
	}
	got, err := client.Get(ctx, "by-clientv3")
	if err != nil || len(got.Kvs) != 1 || string(got.Kvs[0].Value) != "yes" {
		f.T.Errorf("get by clientv3: %v, %v", got, err)
	}
	f.MustRefuseStrangers(from, endpoints[0], config)
}
