package etcd

import (
	"bytes"
	"encoding/json"
	"reflect"
	"testing"
	"time"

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
	if d, err := subprocess().Inspect(t.Context(), cs[0].Dir); err != nil || d.Version != Unagreed() {
		t.Errorf("its data is of version %q, want %q; %v", d.Version, Unagreed(), err)
	}
}

func TestConfigJSON(t *testing.T) {
	c := Config{
		Name: "n", Dir: "d", PeerURL: "p", ListenPeerURL: "l", ClientURL: "c", InitialCluster: "i", Token: "t",
		State: "new", StartAfter: "s", HoldAddresses: true, WantMember: "1", WantCluster: "2", CA: "ca", Cert: "ce",
		Key: "k", Revoked: "r", PeerName: "pn", Gateway: true, QuotaBytes: 1,
		Heartbeat: 250 * time.Millisecond, Election: 2500 * time.Millisecond, MemoryLimit: 2, BoardMemory: 3,
		History: time.Minute, Defragment: true, CompactsEarly: true,
		WritesEvery: 4, LogLevel: "warn", Errand: &job{Inspect: "db"},
		Eras: &Eras{Trusted: []uint64{0, 5}, Own: 5, Skip: 7}, MaxRequestBytes: 5, MaxTxnOps: 6, RefuseOlderPeers: true,
		Access: &AccessSetup{Applications: []string{"web"}, Recovering: true, Off: true},
	}
	for i, v := 0, reflect.ValueOf(c); i < v.NumField(); i++ {
		if v.Field(i).IsZero() {
			t.Fatalf("the test leaves out %s", v.Type().Field(i).Name)
		}
	}
	b, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(b, []byte(`"heartbeat":"250ms"`)) {
		t.Errorf("periods are not text: %s", b)
	}
	var back Config
	if err := json.Unmarshal(b, &back); err != nil || !reflect.DeepEqual(back, c) {
		t.Errorf("%+v became %+v, %v", c, back, err)
	}
	if err := json.Unmarshal([]byte(`{"election":"soon"}`), &back); err == nil {
		t.Error("a period in words is taken")
	}
}
