package api

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/events"
	"muster/agent/internal/backup"
	"muster/agent/internal/peer"
	"muster/agent/internal/peer/peertest"
	"muster/bootstrap"
	"muster/discovery"
	"muster/internal/problem"
	"muster/internal/signed"
	"muster/internal/signed/signedtest"
	"muster/internal/wholefile"
	"muster/profiles"
)

func TestAct_ASignatureCountsOnce(t *testing.T) {
	owner, s := signedtest.NewOwner(t), NewServer(new(peer.Router))
	var err error
	if s.EventLog, err = events.Open(filepath.Join(t.TempDir(), "events.jsonl"), "run"); err != nil {
		t.Fatal(err)
	}
	p := &profiles.Profile{Cluster: "lab", OwnerKeys: []string{owner.Public}}
	v := &View{File: p, Profile: p, GossipID: "copy", Backups: new(backup.Service)}
	v.State.Self = bootstrap.Self{ID: "original", Life: "1"}
	s.Publish(v)
	go func() {
		select {
		case o := <-s.Requests:
			o.Answer <- problem.InAMinute.Refuses("not now")
		case <-t.Context().Done():
		}
	}()
	yield := signed.Action{Verb: signed.Yield, Cluster: "lab", Target: TargetOf(v.GossipID, v.State)}
	yield.Target.Nonce = s.nonce.current()
	good := owner.SignAction(yield)
	for _, c := range []struct {
		board string
		e     signed.Envelope
		want  string
	}{
		{"copy", signedtest.NewOwner(t).SignAction(yield), "owner_keys"}, // this must not use the nonce up
		{"original", good, "is offline"},
		{"copy", good, "not now"},
		{"copy", good, "no longer valid"},
	} {
		err := s.Act(t.Context(), control.ActionRequest{Board: control.BoardRef{ID: c.board}, Signed: c.e})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Fatalf("got %v, want %q", err, c.want)
		}
	}
}

func TestAct_AWithdrawalOvertakesItsAction(t *testing.T) {
	owner, s := signedtest.NewOwner(t), NewServer(new(peer.Router))
	s.Host = Host{RunDir: t.TempDir(), Service: true}
	p := &profiles.Profile{Cluster: "lab", OwnerKeys: []string{owner.Public}}
	s.Publish(&View{File: p, Profile: p, GossipID: "a", Backups: new(backup.Service)})
	reboot := signed.Action{Verb: signed.Reboot, Cluster: "lab", Target: signed.Target{Board: "a", Nonce: s.nonce.current()}}
	good := owner.SignAction(reboot)
	for _, e := range []signed.Envelope{good, signedtest.NewOwner(t).SignAction(reboot)} {
		if err := s.Act(t.Context(), control.ActionRequest{Signed: e, Withdraw: true}); (err == nil) != (e == good) {
			t.Fatalf("with the operator's signature: %v, error: %v", e == good, err)
		}
	}
	var withdrawn signed.Envelope
	if err := wholefile.ReadSealed(filepath.Join(s.Host.RunDir, signed.ActionWithdrawnName), &withdrawn); withdrawn != good {
		t.Errorf("root would find %v, %v", withdrawn, err)
	}
	if err := s.Act(t.Context(), control.ActionRequest{Signed: good}); !errors.Is(err, control.ErrRefused) {
		t.Errorf("the withdrawn action: %v", err)
	}
}

// A laptop puts the name of the board that it has asked before an error, so "this board" would seem to mean that one.
func TestAForwardedFailureNamesItsBoard(t *testing.T) {
	relay, target := NewServer(new(peer.Router)), NewServer(new(peer.Router))
	for from, s := range map[string][2]*Server{"a": {relay, target}, "b": {target, relay}} {
		s[0].router.Connect(peertest.Link(func(_ string, payload []byte, _ bool) error {
			return s[1].router.Receive(discovery.Message{From: from, Payload: payload})
		}))
	}
	v := &View{GossipID: "a"}
	v.State.Peers = []bootstrap.Peer{{ID: "b", Name: "pi-2", Alive: true}}
	relay.Publish(v)
	target.Publish(&View{GossipID: "b"})

	board := control.BoardRef{ID: "b"}
	_, errState := relay.ActionState(t.Context(), board)
	for request, err := range map[string]error{
		"the state": errState,
		"an action": relay.Act(t.Context(), control.ActionRequest{Board: board}),
	} {
		if err == nil || !strings.HasPrefix(err.Error(), "pi-2 reports: this board ") {
			t.Errorf("%s: %v", request, err)
		}
	}
}
