package etcd

import (
	"testing"

	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
)

// TestServerThatStopped: a member that was removed stops by itself, and its database is closed under the hands of
// whoever still commits, or compares.
func TestServerThatStopped(t *testing.T) {
	m := members(t, 1, TLSFiles{})[0]
	m.State, m.InitialCluster = "new", m.Name+"="+m.PeerURL
	cfg, err := embedConfig(m, zap.NewNop())
	if err != nil {
		t.Fatal(err)
	}
	e, err := embed.StartEtcd(cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	<-e.Server.ReadyNotify()
	commit(e.Server)
	if err := compareWithPeers(t.Context(), m, e); err != nil {
		t.Error(err)
	}
	if !compacted(t.Context(), e) {
		t.Error("no compaction is in progress, and it does not say so")
	}
	e.Server.Stop()
	commit(e.Server)
	if compacted(t.Context(), e) {
		t.Error("it waited for a compaction of a closed database")
	}
}
