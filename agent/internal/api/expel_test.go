package api

import (
	"path/filepath"
	"slices"
	"testing"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/peer"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/internal/problem"
)

// A standby was stolen, and the agent has restarted since, so gossip knows nothing of it.
func TestExpelFindsAGoneStandbyByItsName(t *testing.T) {
	s, v := NewServer(&peer.Router{}), &View{}
	var err error
	if s.EventLog, err = events.Open(filepath.Join(t.TempDir(), "events"), "run"); err != nil {
		t.Fatal(err)
	}
	defer s.EventLog.Close()
	s.EventLog.Add(control.Event{Kind: "gone", Name: "stolen", BoardID: "b"})
	s.EventLog.Add(control.Event{Kind: "gone", Name: "old-name", BoardID: "c"})
	v.State.Self.ID, v.State.Peers = "a", []bootstrap.Peer{{ID: "c", Name: "new-name", Alive: true}}
	v.Keys.Met = map[string]statedir.Met{"b": {}, "c": {}}
	s.Publish(v)
	var expelled []string
	go func() {
		select {
		case o := <-s.Requests:
			expelled = o.Expelled
			o.Answer <- problem.Problem{}
		case <-t.Context().Done():
		}
	}()
	if _, err := s.Expel(t.Context(), control.Expulsion{Boards: []string{"old-name"}}); err == nil {
		t.Fatalf("a living board was expelled under a former name: %v", expelled)
	}
	if _, err := s.Expel(t.Context(), control.Expulsion{Boards: []string{"stolen"}, Check: true}); err != nil ||
		!slices.Equal(expelled, []string{"b"}) {
		t.Errorf("expelled %v: %v", expelled, err)
	}
}
