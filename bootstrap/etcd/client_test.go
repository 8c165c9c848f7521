package etcd

import (
	"slices"
	"testing"

	"muster/bootstrap"
)

// TestStarted: a founder that never ran has its name from the initial cluster,
// and is not started all the same.
func TestStarted(t *testing.T) {
	cs := members(t, 3, TLSFiles{})
	children, _ := spawnAll(t, cs[:2])
	// A linearizable answer of the first: its database has heard of the second.
	list, err := dial(t, cs[0]).Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	checkStarted(t, "the cluster", list.Members, cs)

	for _, ch := range children {
		if err := ch.Stop(soon(t)); err != nil {
			t.Fatal(err)
		}
	}
	d, err := subprocess().Inspect(t.Context(), cs[0].Dir)
	if err != nil || d.State != bootstrap.DiskMember {
		t.Fatalf("%+v, %v", d, err)
	}
	checkStarted(t, "the database", d.Members, cs)
}

// checkStarted wants all of cs listed, and all but the last started.
func checkStarted(t *testing.T, whose string, list []Member, cs []Config) {
	t.Helper()
	if len(list) != len(cs) {
		t.Fatalf("%s lists %+v", whose, list)
	}
	for i, c := range cs {
		at := slices.IndexFunc(list, func(m Member) bool { return m.Name == c.Name })
		if want := i < len(cs)-1; at < 0 || list[at].Started != want {
			t.Errorf("%s lists %+v, want %s with started %v", whose, list, c.Name, want)
		}
	}
}

// TestDeadEndpoints: calls to nobody end soon, with an error.
func TestDeadEndpoints(t *testing.T) {
	dead := members(t, 1, TLSFiles{})[0]
	c := dial(t, dead)
	if _, err := c.Members(t.Context()); err == nil {
		t.Error("a member list from nobody")
	}
	if _, err := c.Status(t.Context(), dead.ClientURL); err == nil {
		t.Error("a status from nobody")
	}
	if _, err := Probe(t.Context(), dead.PeerURL, TLSFiles{}); err == nil {
		t.Error("a cluster ID from nobody")
	}
	if _, err := Dial(ClientConfig{Endpoints: []string{"https://127.0.0.1:1"}, CA: "/no/such/file"}); err == nil {
		t.Error("a client without its CA")
	}
	live := members(t, 1, TLSFiles{})[0]
	ch := spawn(t, live)
	next(t, ch, EventStarted)
	next(t, ch, EventReady)
	if _, err := Probe(t.Context(), live.ClientURL, TLSFiles{}); err == nil {
		t.Error("a client port passes for a peer port")
	}
}
