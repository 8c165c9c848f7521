package decision

import (
	"strings"
	"testing"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestProgressNamesTheChange(t *testing.T) {
	good := rollout.Journal{}.WithEdition("voters: 3\n").WithVerdict(rollout.Done)
	open := good.WithEdition("voters: 5\n")
	failed := open.WithFailure(rollout.Failure{Change: open.Newest().Change(), Board: "b", Why: "no quorum"})
	for _, tt := range []struct {
		journal rollout.Journal
		holder  rollout.Mark
		alive   bool
		want    string
	}{
		{open, rollout.Mark{Step: rollout.StepChecking, Kind: rollout.Settings}, true,
			"settings edition 2: b is being checked; 0 more to go"},
		{failed, rollout.Mark{Step: rollout.StepBack, Kind: rollout.Settings}, true,
			"back to settings edition 1: b goes back; 0 more to go"},
		{failed, rollout.Mark{Step: rollout.StepBack, Kind: rollout.Settings}, false,
			"back to settings edition 1: b is changing; 0 more to go"},
		{good, rollout.Mark{Step: rollout.StepChanging, Kind: rollout.Reboot}, false,
			"a reboot: b is changing; 0 more to go"},
	} {
		s := &bootstrap.State{}
		s.Peers = []bootstrap.Peer{{ID: "b", Name: "b", Alive: tt.alive, Rollout: tt.holder.String()}}
		s.Self.ID, s.Self.Name = "a", "a"
		f := Facts{State: s, Record: rollout.Record{Journal: tt.journal},
			Lock: Lock{Holder: rollout.TokenOf("b")}}.Fold()
		if got := f.Progress(Decision{}).Text; got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
}

func TestBoardsThatLackTheNewsOfAFailureAreNotCounted(t *testing.T) {
	open := rollout.Journal{}.WithEdition("voters: 5\n")
	failed := open.WithFailure(rollout.Failure{Change: open.Newest().Change(), Board: "b", Why: "no quorum"})
	for name, tt := range map[string]struct {
		own  rollout.Journal
		peer rollout.Mark
		want string
	}{
		"it still queues": {failed, rollout.Mark{Journal: open.Tag(), Step: rollout.StepWaiting,
			Kind: rollout.Settings}, "; 0 more"},
		"it has heard nothing": {failed, rollout.Mark{Settings: "same"}, "; 0 more"},
		"it queues to go back": {failed, rollout.Mark{Journal: failed.Tag(), Step: rollout.StepWaiting,
			Kind: rollout.Settings}, "; 1 more"},
		"it lacks an open change": {open, rollout.Mark{Settings: "same"}, "; 1 more"},
	} {
		s := &bootstrap.State{}
		s.Self.ID = "a"
		s.Peers = []bootstrap.Peer{{ID: "b", Alive: true,
			Rollout: rollout.Mark{Step: rollout.StepBack, Kind: rollout.Settings}.String()},
			{ID: "c", Alive: true, Rollout: tt.peer.String()}}
		f := Facts{State: s, Record: rollout.Record{Journal: tt.own}, Lock: Lock{Holder: rollout.TokenOf("b")}}.Fold()
		if got := f.Progress(Decision{}).Text; !strings.Contains(got, tt.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// The holder's badge can show the end of its trial before the lock is read again. `agent profile apply` must not return
// in between: the next order would be refused, and a failure would count as cancelled.
func TestProgressKeepsTheKindUntilTheLockIsReadAsFree(t *testing.T) {
	s := &bootstrap.State{}
	s.Self.ID = "a"
	s.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Rollout: rollout.Mark{Step: rollout.StepChecking,
		Kind: rollout.Settings}.String()}}
	f := Facts{State: s, Lock: Lock{Holder: rollout.TokenOf("b")}}.Fold()
	s.Peers[0].Rollout = rollout.Mark{Settings: "same"}.String()
	if f = f.Fold(); !f.Progress(Decision{}).RollsSettings() {
		t.Errorf("before the lock is read again: %s", f.Progress(Decision{}).Text)
	}
	f.Lock.Holder = 0
	if p := f.Fold().Progress(Decision{}); p.State != rollout.Idle {
		t.Errorf("with a free lock: %s", p.Text)
	}
}
