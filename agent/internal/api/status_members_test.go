package api

import (
	"testing"

	"muster/agent/internal/monitor"
	"muster/bootstrap/etcd"
)

// A cached client serves one request at a time, and only for the target that it was dialed for.
func TestConnectionsServeOneStatusAtATime(t *testing.T) {
	dial := func() *etcd.Client {
		c, err := etcd.Dial(etcd.ClientConfig{Endpoints: []string{"http://127.0.0.1:1"}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() }) // most are closed by then
		return c
	}
	var cache clientCache
	one, other := monitor.Target{Cluster: "1"}, monitor.Target{Cluster: "2"}
	if cache.take(one) != nil {
		t.Error("connections before there are any")
	}
	first, second := dial(), dial()
	cache.put(one, first)
	if cache.take(one) != first || cache.take(one) != nil {
		t.Error("they are not for one alone")
	}
	cache.put(one, first)
	cache.put(one, second)
	if cache.take(one) != second {
		t.Error("the last ones are not kept")
	}
	cache.put(one, second)
	if cache.take(other) != nil || cache.take(one) != nil {
		t.Error("they outlive their members")
	}
}
