package decision

import (
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestProgressNamesTheChange(t *testing.T) {
	good := rollout.Journal{}.WithEdition("voters: 3\n").WithVerdict(rollout.Done)
	open := good.WithEdition("voters: 5\n")
	failed := open.WithFailure(rollout.Failure{Change: open.Newest().Change(), Board: "b", Why: "no quorum"})
	for _, tt := range []struct {
		journal rollout.Journal
		holder  rollout.Metadata
		alive   bool
		want    string
	}{
		{open, rollout.Metadata{Step: rollout.StepChecking, Kind: rollout.Settings}, true,
			"applying settings revision 2 to b (2/2): running the health check"},
		{failed, rollout.Metadata{Step: rollout.StepBack, Kind: rollout.Settings}, true,
			"rolling back b to settings revision 1"},
		{failed, rollout.Metadata{Step: rollout.StepBack, Kind: rollout.Settings}, false,
			"rolling back b to settings revision 1"},
		{good, rollout.Metadata{Step: rollout.StepChanging, Kind: rollout.Reboot}, false,
			"rebooting b"},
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
		peer rollout.Metadata
		want string
	}{
		"it still queues": {failed, rollout.Metadata{Journal: open.Tag(), Step: rollout.StepWaiting,
			Kind: rollout.Settings}, "settings"},
		"it has heard nothing": {failed, rollout.Metadata{Settings: "same"}, "settings"},
		"it queues to go back": {failed, rollout.Metadata{Journal: failed.Tag(), Step: rollout.StepWaiting,
			Kind: rollout.Settings}, "(1 board in the queue)"},
		"it lacks an open change": {open, rollout.Metadata{Settings: "same"}, "(2/3)"},
	} {
		s := &bootstrap.State{}
		s.Self.ID = "a"
		s.Peers = []bootstrap.Peer{{ID: "b", Alive: true,
			Rollout: rollout.Metadata{Step: rollout.StepChanging, Kind: rollout.Settings}.String()},
			{ID: "c", Alive: true, Rollout: tt.peer.String()}}
		f := Facts{State: s, Record: rollout.Record{Journal: tt.own}, Lock: Lock{Holder: rollout.TokenOf("b")}}.Fold()
		if got := f.Progress(Decision{}).Text; !strings.HasSuffix(got, tt.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

// The holder's gossip metadata can show the end of its trial before the lock is read again. `agent profile apply` must
// not return in between: the next command would be refused, and a failure would count as cancelled.
func TestProgressKeepsTheKindUntilTheLockIsReadAsFree(t *testing.T) {
	s := &bootstrap.State{}
	s.Self.ID = "a"
	s.Peers = []bootstrap.Peer{{ID: "b", Alive: true, Rollout: rollout.Metadata{Step: rollout.StepChecking,
		Kind: rollout.Settings}.String()}}
	f := Facts{State: s, Lock: Lock{Holder: rollout.TokenOf("b")}}.Fold()
	s.Peers[0].Rollout = rollout.Metadata{Settings: "same"}.String()
	if f = f.Fold(); !f.Progress(Decision{}).RollsSettings() {
		t.Errorf("before the lock is read again: %s", f.Progress(Decision{}).Text)
	}
	f.Lock.Holder = 0
	if p := f.Fold().Progress(Decision{}); p.State != rollout.Idle {
		t.Errorf("with a free lock: %s", p.Text)
	}
}

func TestProgressCountsTheBoards(t *testing.T) {
	signed := func(kind rollout.Kind, version string) edit {
		return func(c *scene) {
			o := rollout.SignedRequest{ID: "order-1", Kind: kind, Version: version}
			c.Record.Journal.SignedRequests, c.Pending.Change = []rollout.SignedRequest{o}, o.Change()
		}
	}
	passed := func(c *scene) { c.Record.Last.Change, c.Pending = c.Pending.Change, Pending{} }
	at := func(kind rollout.Kind, holder string, queue ...string) edit {
		return all(heldBy(holder), shows(rollout.StepChanging, kind, holder), shows(rollout.StepWaiting, kind, queue...))
	}
	upgrading := all(signed(rollout.Package, "2"), at(rollout.Package, "s1", "s2", "v2", "v3"))
	rebooting := all(signed(rollout.Reboot, ""), at(rollout.Reboot, "v2", "v3", "s2"))
	applying := all(wants(edition), applied, at(rollout.Settings, "v2", "v3", "s2"))
	for name, c := range map[string]struct {
		scene edit
		want  string
	}{
		"the first board":    {upgrading, "upgrading s1 to 2 (1/5)"},
		"it restarts":        {all(upgrading, off("s1")), "upgrading s1 to 2 (1/5)"},
		"another is offline": {all(upgrading, off("s2")), "upgrading s1 to 2 (1/4)"},
		"a signed reboot":    {rebooting, "rebooting v2 (2/5)"},
		"after its own":      {all(rebooting, passed), "rebooting v2 (3/5)"},
		"a later reboot": {all(rebooting, passed, func(c *scene) { c.Started = t0.Add(-time.Hour) }),
			"rebooting v2 (2 boards in the queue)"},
		"a local upgrade":         {all(wants(upgrade), at(rollout.Package, "s1")), "upgrading s1 to 2 (1 board in the queue)"},
		"an unknown version":      {at(rollout.Package, "s1"), "upgrading s1 to a new version"},
		"settings":                {applying, "applying settings revision 1 to v2 (3/5)"},
		"the lock's reading lags": {all(applying, heldBy("s1")), "applying settings revision 1 to v2 (3/5)"},
		"the metadata lags": {all(applying, shows(rollout.StepChecking, rollout.Settings, "s1")),
			"applying settings revision 1 to v2 (3/5)"},
		"a failed check": {all(applying, shows(rollout.StepBack, rollout.Settings, "v2")),
			"rolling back v2 from settings revision 1"},
		"a failed version": {all(failed(upgrade, "s2"), at(rollout.Package, "s1", "v2")),
			"rolling back s1 from 2 (1 board in the queue)"},
		"a wait": {all(wants(edition), off("v2")),
			"the rollout of settings revision 1 is waiting (3/4 done): the voter v2 is offline"},
	} {
		f := given("v1", c.scene)
		if got := f.Progress(Decide(f)).Text; got != c.want {
			t.Errorf("%s:\ngot  %s\nwant %s", name, got, c.want)
		}
	}
}

func TestProgressSaysWhetherAllBoardsTakePart(t *testing.T) {
	rebooting := all(heldBy("v2"), shows(rollout.StepChanging, rollout.Reboot, "v2"))
	signed := func(c *scene) {
		o := rollout.SignedRequest{ID: "order-1", Kind: rollout.Reboot}
		c.Record.Journal.SignedRequests, c.Pending.Change = []rollout.SignedRequest{o}, o.Change()
	}
	for partial, f := range map[bool]Facts{true: given("v1", rebooting), false: given("v1", signed, rebooting)} {
		if p := f.Progress(Decide(f)); p.Partial != partial {
			t.Errorf("%s: partial is %v", p.Text, p.Partial)
		}
	}
}

func TestProgressCallsADowngradeByItsName(t *testing.T) {
	for name, c := range map[string]struct {
		own, others string // their versions
		last        rollout.Change
		want        string
	}{
		"a downgrade":            {own: "3", others: "3", want: "downgrading s1 to 2"},
		"this board has done it": {own: "2", others: "3", want: "downgrading s1 to 2"},
		"an upgrade":             {own: "1", others: "1", want: "upgrading s1 to 2"},
		"only this board was newer": {own: "2", others: "1", want: "upgrading s1 to 2",
			last: rollout.Change{Kind: rollout.Package, From: "3", To: "2"}},
		"the last health check": {own: "2", others: "2", want: "downgrading s1 to 2",
			last: rollout.Change{Kind: rollout.Package, From: "3", To: "2"}},
	} {
		f := given("v1", heldBy("s1"), shows(rollout.StepChanging, rollout.Package, "s1"), func(s *scene) {
			o := rollout.SignedRequest{ID: "order-1", Kind: rollout.Package, Version: "2"}
			s.Record.Journal.SignedRequests, s.Pending.Change = []rollout.SignedRequest{o}, o.Change()
			s.Version, s.Record.Last.Change = c.own, c.last
		})
		f.CompareVersions = func(a, b string) (int, error) { return strings.Compare(a, b), nil }
		for i := range f.State.Peers {
			f.State.Peers[i].Version = c.others
		}
		if got := f.Progress(Decide(f)).Text; !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestTheRollbackWindowIsShownOnlyAfterTheHealthCheck(t *testing.T) {
	for phase, shown := range map[rollout.Phase]bool{rollout.Checking: false, rollout.Hosting: true, "": true} {
		f := given("v1", watched(time.Hour))
		f.Record.Trial = rollout.Trial{Phase: phase, Change: upgrade}
		if got := f.Progress(Decision{}).Probation; (got != nil) != shown {
			t.Errorf("in phase %q: %v", phase, got)
		}
	}
}
