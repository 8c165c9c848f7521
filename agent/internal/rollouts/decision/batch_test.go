package decision

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

func TestBatchSize(t *testing.T) {
	for _, c := range []struct{ standbys, passed, want int }{
		{2, 1, 0}, {19, 18, 0}, {20, 2, 2}, {20, 11, 5}, {197, 2, 2}, {197, 9, 9}, {197, 47, 10}, {497, 400, 10},
	} {
		if got := rollout.BatchSize(c.standbys, c.passed); got != c.want {
			t.Errorf("%d of %d standbys have passed: %d, want %d", c.passed, c.standbys, got, c.want)
		}
	}
}

var signedReboot = rollout.Change{ID: rollout.SignedPrefix + "1", Kind: rollout.Reboot}

// largeFleet adds n standbys, t01 and so on, that wait for a change which all other boards have passed.
func largeFleet(n int, change rollout.Change) edit {
	return func(c *scene) {
		c.Settings = "same"
		for i := range c.State.Peers {
			c.State.Peers[i].Version = change.To
		}
		for i := range n {
			id := fmt.Sprintf("t%02d", i+1)
			c.State.Peers = append(c.State.Peers, bootstrap.Peer{ID: id, Name: id, Alive: true, Since: t0,
				Role: "standby", State: bootstrap.JoinStandby})
			c.metadata[id] = rollout.Metadata{Step: rollout.StepWaiting, Kind: change.Kind}
		}
	}
}

// hosts makes the board the host of the batch "b".
func hosts(change rollout.Change, guests string) edit {
	return all(holds(rollout.Hosting, change), applied, func(c *scene) {
		c.Record.Trial = rollout.Trial{Phase: rollout.Hosting, Change: change, Hosts: true, Batch: "b", Guests: guests}
	})
}

// hears gives the board a fresh note about the batch "b" from each of these boards.
func hears(w Word, change rollout.Change, boards ...string) edit {
	return func(c *scene) {
		for _, board := range boards {
			n := Note{Batch: "b", Word: w, Change: change.ID, Journal: c.Record.Journal.Tag()}
			c.Heard = c.Heard.With(board, n, t0.Add(c.waited))
		}
	}
}

// guest makes the board's trial one under the lock of s2.
func guest(c *scene) { c.Record.Trial.Host, c.Record.Batch = "s2", "b" }

// posted lists the notes that a board sends.
func posted(f Facts) string {
	var out []string
	f.Post(nil, func(board string, n Note) { out = append(out, string(n.Word)+" "+board) })
	return strings.Join(out, ", ")
}

func TestWhoIsAskedIntoABatch(t *testing.T) {
	at := func(change rollout.Change, edits ...edit) Facts {
		return given("s1", largeFleet(20, change), hosts(change, ""), all(edits...))
	}
	neverVote := func(ids ...string) edit {
		return all(func(c *scene) { c.State.Want.Vote = bootstrap.VoteNever },
			onPeers(func(p *bootstrap.Peer) { p.Vote = bootstrap.VoteNever }, ids...))
	}
	const two = "ask t01, ask t02"
	for _, c := range []struct {
		name  string
		facts Facts
		want  string
	}{
		{"as many as have passed", at(edition), two},
		{"a package", at(upgrade), two},
		{"a signed reboot", at(signedReboot), two},
		{"more have passed", at(edition, shows(rollout.StepNone, "", "t01")), "ask t02, ask t03, ask t04"},
		{"a small fleet", given("s1", largeFleet(17, edition), hosts(edition, "")), ""},
		{"boards that are off do not count", at(edition, off("t18", "t19", "t20")), ""},
		{"nothing shows that the voters have rebooted", at(reboot), ""},
		{"a voter waits", at(edition, shows(rollout.StepWaiting, rollout.Settings, "v2")), ""},
		{"a voter is skipped", at(edition, shows(rollout.StepSkipped, rollout.Settings, "v2")), ""},
		{"a voter is off", at(edition, off("v2")), ""},
		{"a voter shows no step", at(edition, unreported("v2")), ""},
		{"the voters have other settings", at(edition, func(c *scene) { c.Settings = "else" }), ""},
		{"a voter was not upgraded", at(upgrade, onPeers(func(p *bootstrap.Peer) { p.Version = "1" }, "v2")), ""},
		{"the change has failed", at(upgrade, failed(upgrade, "t09")), ""},
		{"the database is full", at(edition, full), ""},
		{"a board waits for another change", at(edition, shows(rollout.StepWaiting, rollout.Reboot, "t01")),
			"ask t02, ask t03"},
		{"a spare has passed", at(edition, neverVote()), two},
		{"a spare is left out", at(edition, neverVote("s2", "t01")), "ask t01, ask t03"},
	} {
		if got := posted(c.facts); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestHost(t *testing.T) {
	at := func(guests string, edits ...edit) Facts {
		return given("s1", largeFleet(20, edition), hosts(edition, guests), all(edits...))
	}
	passes := all(holds(rollout.Checking, edition), after(time.Minute))
	mayHost := func(c *scene) { c.Record.Trial.Hosts = true }
	soon, both := after(time.Second), "t01 t02"
	decideAll(t, []row{
		{"it has passed", given("s1", passes, mayHost), "store hosting", ""},
		{"without the lock", given("s1", passes, mayHost, lockUnread), "store releasing passed", ""},
		{"it asks", at("", soon, hears(WordReady, edition, "t01")), "checking", "selecting the next batch"},
		{"all are ready", at("", soon, hears(WordReady, edition, "t01", "t02")), "store hosting", ""},
		{"nobody answers", at(""), "store releasing passed", ""},
		{"a large fleet gets longer", at("", inLargeFleet, after(2*gatherFor)), "checking", "selecting the next batch"},
		{"but not for ever", at("", inLargeFleet, after(largeFleetGatherFor)), "store releasing passed", ""},
		{"the canary has no batch", at("", soon, shows(rollout.StepWaiting, rollout.Settings, "v1")),
			"store releasing passed", ""},
		{"guests are at work", at(both, shows(rollout.StepChecking, rollout.Settings, "t01"), after(time.Hour)),
			"checking", "t01, t02"},
		{"metadata ends no trial", at(both, shows(rollout.StepNone, "", "t01", "t02")), "checking", "t01, t02"},
		{"one is over", at(both, hears(WordOver, edition, "t01")), "store hosting", ""},
		{"all are over", at(both, hears(WordOver, edition, "t01", "t02")), "store releasing passed", ""},
		{"a guest is gone", at("t02", off("t02"), after(time.Hour)), "halted", "not finished, and is waiting for t02"},
		{"the owner has freed the lock", at(both, func(c *scene) { c.Lock.Holder = 0 }), "store releasing passed", ""},
	})
	if d := Decide(at("", hears(WordReady, edition, "t02", "t07"))); d.Store == nil || d.Store.Trial.Guests != "t02" {
		t.Errorf("the guests are not those that were asked and have answered: %+v", d.Store)
	}
	for n, want := range map[int]bool{17: false, 18: true} {
		for self, standby := range map[string]bool{"s1": true, "v1": false} {
			d := Decide(given(self, largeFleet(n, edition), holds(rollout.Asking, edition)))
			if d.Store.Trial.Hosts != (want && standby) {
				t.Errorf("%s among %d standbys: %+v", self, n+2, d.Store.Trial)
			}
		}
	}
}

// Root waits for its result for seconds, and a batch takes minutes.
func TestRootHearsItsResultFromAHost(t *testing.T) {
	f := given("s1", holds(rollout.Passed, upgrade), asks(upgrade, rollout.StageCommit),
		func(c *scene) { c.Record.Trial.Hosts = true })
	var phases []rollout.Phase
	for range 3 {
		f.Record = *Decide(f).Store
		phases, f.Lock.Holder = append(phases, f.Record.Trial.Phase), 0
		if got := f.Reply(f.Request, Decision{}); got.Result != rollout.ResultPassed {
			t.Errorf("after %q: %+v", phases, got)
		}
	}
	if !slices.Equal(phases, []rollout.Phase{rollout.Hosting, rollout.Releasing, ""}) {
		t.Errorf("phases %q", phases)
	}
}

func TestGuest(t *testing.T) {
	told := func(self string, w Word, edits ...edit) Facts {
		return given(self, wants(edition), heldBy("s2"), hears(w, edition, "s2"), all(edits...))
	}
	declined := func(c *scene) { c.Record.Batch = "b" }
	offered := func(c *scene) { c.Record.Offered = "b" }
	granted := all(in(rollout.Granted, upgrade), asks(upgrade, rollout.StageBegin), guest)
	decideAll(t, []row{
		{"it is asked", told("s1", WordAsk), "store", ""},
		{"it has stored the question", told("s1", WordAsk, offered), "waiting", "s2 holds"},
		{"it begins", told("s1", WordBegin), "store changing", ""},
		{"the sender has lost the lock", told("s1", WordBegin, heldBy("v1")), "waiting", "v1 holds"},
		{"the word is old", told("s1", WordBegin, after(time.Minute)), "waiting", "s2 holds"},
		{"it has got a seat", told("v1", WordBegin), "store", ""},
		{"a voter has failed", told("s1", WordBegin, off("v2")), "store", ""},
		{"the owner has resumed", told("s1", WordBegin, journal(requested.Resumed())), "store", ""},
		{"the settings do not fit", told("s1", WordBegin, func(c *scene) { c.Fit.Problem = "no" }), "store", ""},
		{"it has declined", told("s1", WordBegin, declined), "waiting", "s2 holds"},
		{"root begins under the host's lock", given("s1", granted, heldBy("s2")), "store changing", ""},
		{"not once that is freed", given("s1", granted), "store releasing withdrawn", ""},
		{"it is stuck", given("s1", in(rollout.Stuck, reboot), guest, heldBy("s2")), "halted", ""},
		{"it leaves the lock to the host", given("s1", in(rollout.Releasing, edition), guest, heldBy("s2")), "store",
			""},
	})
	// If the disk cannot store a decision's record, its step stays in the gossip metadata. The host must not mistake
	// that for a change in progress.
	for _, w := range []Word{WordAsk, WordBegin} {
		if d := Decide(told("s1", w)); d.Step != rollout.StepSkipped {
			t.Errorf("its card refuses the answer to %q, and it shows %q", w, d.Step)
		}
	}
	for _, c := range []struct {
		name  string
		facts Facts
		want  string
	}{
		{"it could begin", told("s1", WordAsk, offered), "ready s2"},
		{"it could not", told("s1", WordAsk, offered, off("v2")), ""},
		{"its card takes no writes", told("s1", WordAsk), ""},
		{"it has stored nothing yet", told("s1", WordBegin), ""},
		{"it is being checked", told("s1", WordBegin, in(rollout.Checking, edition), guest), ""},
		{"it goes back", told("s1", WordBegin, in(rollout.Back, edition), guest), ""},
		{"it has finished or declined", told("s1", WordBegin, declined), "over s2"},
	} {
		if got := posted(c.facts); got != c.want {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

func TestProgressOfABatch(t *testing.T) {
	batch := all(largeFleet(20, edition), wants(edition), applied, heldBy("s2"),
		shows(rollout.StepChecking, rollout.Settings, "s2", "t01", "t02"))
	for want, f := range map[string]Facts{
		"applying settings revision 1 to a batch of standbys (5/25 done)": given("v1", batch),
		"s2 holds the rollout lock: its batch of standbys has not finished, and is waiting for t02": given("v1", batch,
			shows(rollout.StepNone, "", "t01"),
			off("t02"), shows(rollout.StepHalted, rollout.Settings, "s2")),
		"t01 is in a batch that shares the rollout lock of s2, and the change has failed on it": given("v1", batch,
			shows(rollout.StepHalted, rollout.Settings, "s2", "t01")),
	} {
		if p := f.Progress(Decide(f)); !strings.HasSuffix(p.Text, want) {
			t.Errorf("%q, want %q", p.Text, want)
		}
	}
}
