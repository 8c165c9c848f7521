package etcd

import (
	"encoding/json"
	"testing"

	"go.etcd.io/etcd/api/v3/version"
)

func TestVersionIsUnagreedWhileAFounderIsMissing(t *testing.T) {
	t.Parallel()
	cs := members(t, 3, TLSFiles{})[:2]
	children, _ := spawnAll(t, cs)
	eventually(t, "the cluster has a version", func() bool {
		answer, err := get(t.Context(), cs[0].PeerURL+"/version", TLSFiles{})
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		var v version.Versions
		return json.NewDecoder(answer.Body).Decode(&v) == nil && v.Cluster != "not_decided"
	})
	if err := children[0].Stop(soon(t)); err != nil {
		t.Fatal(err)
	}
	if d, err := Inspect(cs[0].Dir); err != nil || d.Version != Unagreed() {
		t.Errorf("its data is of version %q, want %q; %v", d.Version, Unagreed(), err)
	}
}
