package api

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/peer"
	"muster/bootstrap"
)

// Reports name the boards that answered, were silent, or are gone. Duplicate answers count once.
func TestReportsNameEveryBoard(t *testing.T) {
	s := NewServer(&peer.Router{})
	v := &View{Dir: t.TempDir()}
	v.State.Self.ID, v.State.Self.Name = "a", "pi-1"
	for i, id := range []string{"b", "c", "d", "e", "f"} {
		v.State.Peers = append(v.State.Peers, bootstrap.Peer{ID: id, Name: "pi-" + string("23456"[i]), Alive: id < "e",
			Role: "voter", Member: "member of " + id})
	}
	v.State.Now = time.Now()
	v.State.Cluster = bootstrap.Cluster{ID: "1", AsOf: v.State.Now}
	v.State.Cluster.Members = []bootstrap.Member{{ID: "member of b"}, {ID: "member of e"}} // another board has f's seat
	s.Publish(v)
	amid(s, []string{"b", "c", "d"}, func(to string, _ bool, answer func(string, PeerQuery)) {
		for _, board := range map[string][]string{"b": {"b"}, "c": {"c", "c"}, "d": {"stranger"}}[to] {
			answer(board, PeerQuery{Report: &control.Report{Name: "of " + board}})
		}
	})
	r, err := s.Reports(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var names []string
	for _, b := range r.Boards {
		names = append(names, b.Name)
	}
	if !slices.Equal(names, []string{"pi-1", "of b", "of c"}) || !slices.Equal(r.Silent, []string{"pi-4"}) ||
		!slices.Equal(r.Gone, []string{"pi-5", "pi-6"}) || !slices.Equal(r.GoneVoters, []string{"pi-5"}) {
		t.Errorf("%q, silent %q, gone %q, of them voters %q", names, r.Silent, r.Gone, r.GoneVoters)
	}
	if r.Boards[0].Room == nil || *r.Boards[0].Room == 0 {
		t.Error("this board does not say how much room it has")
	}
}

// Without this key, a recovery that a board with 0.6.0 directs would pass over this board's snapshots.
func TestReportOffersItsSnapshotsToTheOldestRelease(t *testing.T) {
	s := NewServer(new(peer.Router))
	s.EventLog = new(events.Log)
	s.Publish(&View{Dir: t.TempDir()})
	if sent, err := json.Marshal(s.Report()); err != nil || !strings.Contains(string(sent), `"ranks_sources":true`) {
		t.Errorf("%s, %v", sent, err)
	}
}
