package rollout

import (
	"testing"

	"muster/bootstrap"
)

func TestProgressNamesTheChange(t *testing.T) {
	good := Journal{}.WithEdition("voters: 3\n").withVerdict(Done)
	open := good.WithEdition("voters: 5\n")
	failed := open.WithFailure(Failure{Change: open.Newest().Change(), Board: "b", Why: "no quorum"})
	for _, tt := range []struct {
		journal Journal
		holder  Mark
		alive   bool
		want    string
	}{
		{open, Mark{Step: StepChecking, Kind: Settings}, true, "settings edition 2: b is being checked; 0 more to go"},
		{failed, Mark{Step: StepBack, Kind: Settings}, true, "back to settings edition 1: b goes back; 0 more to go"},
		{failed, Mark{Step: StepBack, Kind: Settings}, false, "back to settings edition 1: b is changing; 0 more to go"},
		{good, Mark{Step: StepChanging, Kind: Reboot}, false, "a reboot: b is changing; 0 more to go"},
	} {
		s := &bootstrap.State{}
		s.Peers = []bootstrap.Peer{{ID: "b", Name: "b", Alive: tt.alive, Rollout: tt.holder.String()}}
		s.Self.ID, s.Self.Name = "a", "a"
		f := Facts{State: s, Record: Record{Journal: tt.journal}, Lock: Lock{Holder: TokenOf("b")}}
		if got := f.Progress(Decision{}).Text; got != tt.want {
			t.Errorf("got  %s\nwant %s", got, tt.want)
		}
	}
}
