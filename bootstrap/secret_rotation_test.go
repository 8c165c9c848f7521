package bootstrap

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// The names of two secrets, and the ID of the rotation that makes the second one the next.
const (
	formerSecret = "aaaaaaaa"
	comingSecret = "bbbbbbbb"
	rotation1    = "00000001" + comingSecret
)

// changing is board a, a voter, in a fleet whose boards all are in one phase of a change of the secret.
func changing(p Phase) func() State {
	return func() State {
		s := voter()
		s.Here = t0.Add(-time.Minute)
		e := Epoch{Secret: formerSecret, Phase: p, Next: rotation1}
		s.Secret = Secrets{Epoch: e, Runs: e.Trusts()}
		for i := range s.Peers {
			s.Peers[i].Epoch = e
		}
		return s
	}
}

// inPhase has another board be in an epoch.
func inPhase(board string, e Epoch) edit { return func(s *State) { s.peer(board).Epoch = e } }

// off takes a board away, for a time.
func off(board string, since time.Duration) edit {
	return func(s *State) { s.peer(board).Alive, s.peer(board).Since = false, t0.Add(-since) }
}

// rotateRows are the cases of a change of the secret.
func rotateRows() []row {
	alone, hears, speaks := changing(PhaseAlone), changing(PhaseHears), changing(PhaseSpeaks)
	without := Epoch{Secret: formerSecret}
	finish := func(s *State) { s.Secret.Epoch.Finish = true }
	return []row{
		{"rotate all have the next secret", alone, nil, Advance, "accepts the new secret too"},
		{"rotate all understand it", hears, nil, Advance, "now uses the new secret"},
		{"rotate the owner has ended it", speaks, finish, Advance, "no longer accepts the old secret"},
		{"rotate another board has given it up", speaks, inPhase("d", Epoch{Secret: comingSecret}), Advance,
			"no longer accepts the old secret"},
		{"restart the former secret works until the owner ends it", speaks, nil, Wait, "is running as a voter"},
		{"restart a board lacks the next secret", alone, inPhase("d", without), Wait, "is running as a voter"},
		{"restart a board has another next secret", alone,
			inPhase("d", Epoch{Secret: formerSecret, Next: "00000001cccccccc"}), Wait, ""},
		{"restart a board is one phase behind", hears,
			inPhase("d", Epoch{Secret: formerSecret, Next: rotation1}), Wait, ""},
		{"rotate a board is one phase further", alone,
			inPhase("d", Epoch{Secret: formerSecret, Phase: PhaseHears, Next: rotation1}), Advance, ""},
		{"rotate a board that is further need not have restarted", alone, both(
			inPhase("d", Epoch{Secret: formerSecret, Phase: PhaseHears, Next: rotation1}),
			func(s *State) { s.peer("d").Unsettled = true }), Advance, ""},
		{"restart a board's etcd has not restarted", hears, func(s *State) { s.peer("b").Unsettled = true }, Wait, ""},
		{"restart a board shows no epoch", alone, inPhase("d", Epoch{}), Wait, ""},
		{"restart no quorum says who the members are", hears, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Hour) },
			Wait, ""},
		{"restart the agent has just started", hears, func(s *State) { s.Here = t0.Add(-time.Second) }, Wait, ""},
		{"restart a member was never seen", hears, func(s *State) { s.forget("b") }, Wait, ""},
		{"restart a member that is off is waited for", hears,
			both(off("b", time.Hour), inPhase("b", Epoch{Secret: formerSecret, Next: rotation1})), Wait, ""},
		{"rotate a member that went off in this phase is not", hears, off("b", time.Hour), Advance, ""},
		{"restart a standby that is off is waited for", hears,
			both(off("d", time.Minute), inPhase("d", without)), Wait, ""},
		{"rotate a board that has left or was forgotten is not waited for", hears,
			both(both(off("d", time.Second), inPhase("d", without)), func(s *State) { s.peer("d").Left = true }),
			Advance, ""},
		{"restart a member is waited for even if it was forgotten", hears,
			both(both(off("b", time.Hour), inPhase("b", without)), func(s *State) { s.peer("b").Left = true }),
			Wait, ""},
		{"rotate a standby that is off for long is left behind", hears,
			both(off("d", standbyTimeout), inPhase("d", without)), Advance, ""},
		{"restart/asked etcd has to trust the next secret", hears,
			func(s *State) { s.Secret.Runs, s.OffTrust = formerSecret, t0.Add(-time.Minute) }, TakeRestartLock,
			"the fleet's secret is being rotated"},
		{"restart/asked the etcd of a single voter too", hears, func(s *State) {
			s.Secret.Runs, s.OffTrust, s.Cluster = formerSecret, t0.Add(-time.Minute), list("a")
		}, RestartEtcd, "the fleet's secret is being rotated"},
		{"idle/no-address stands above a change of the secret", hears,
			func(s *State) { s.Self.PeerURL, s.Self.Address = "", "" }, Wait, ""},
		{"late a board that was off follows", empty, func(s *State) {
			s.Secret = Secrets{Epoch: without, Late: true}
		}, Advance, "was rotated while this board was offline"},
		{"found/agreeing others may yet tell that the secret was replaced", func() State {
			s := empty()
			s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
			return s
		}, func(s *State) { s.Secret.Looks = true }, Wait, "Choosing the initial members"},
		{"rotate an expelled board is not waited for", hears, both(inPhase("d", without), expelling("d")), Advance, ""},
		{"seat/surplus an expelled board loses its seat first", hears,
			both(inPhase("b", without), expelling("b")), Remove, "b has been expelled"},
		{"seat/surplus of two expelled voters the silent one goes first", hears, func(s *State) {
			s.Secret.Only, _ = Followers(*s, []string{"b", "c"})
			s.progress("c").Active = false
		}, Remove, "c has been expelled"},
		{"seat/surplus an expelled leader loses leadership first", hears, both(expelling("b"), ledBy("b")), Transfer,
			"b has been expelled but is still the leader"},
		{"restart a leader that stays is left to remove the expelled board", hears, both(expelling("b"), ledBy("c")),
			Wait, "is running as a voter"},
		{"restart a learner does not take leadership", hears, func(s *State) {
			both(expelling("b"), ledBy("b"))(s)
			s.Etcd.Learner = true
		}, Wait, "is running as a learner"},
		{"restart it keeps it while the others are no quorum without it", hears, both(expelling("b"), func(s *State) {
			s.progress("c").Active = false
		}), Wait, ""},
		{"restart somebody asks in a board's name with another key", alone, both(inPhase("d", without), func(s *State) {
			s.Secret.Strange = []string{s.peer("d").ID}
		}), Wait, ""},
		{"rotate nobody waits for programs where a board is expelled", speaks, expelling("d"), Advance,
			"no longer accepts the old secret"},
		{"late nothing leads to the next secret", empty, func(s *State) { s.Secret.Left = true }, Hold,
			"no longer accepts this board's secret"},
		{"late it founds nothing then", func() State {
			s := empty()
			s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
			return s
		}, func(s *State) { s.Secret.Left = true }, Hold, ""},
		{"restart who has a quorum does not believe a beacon", voter, func(s *State) { s.Secret.Left = true }, Wait,
			"is running as a voter"},
		{"late it never founds another cluster", empty, func(s *State) {
			s.Secret = Secrets{Epoch: without, Replaced: true}
			s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
		}, Wait, "a cluster was already created"},
		{"late before it founds anything", func() State {
			s := empty()
			s.Peers = []Peer{peer("b", 2), peer("c", 3), peer("d", 4)}
			return s
		}, func(s *State) { s.Secret = Secrets{Epoch: without, Late: true} }, Advance, ""},
	}
}

// expelling lets all boards but one follow.
func expelling(out string) edit {
	return func(s *State) { s.Secret.Only, _ = Followers(*s, []string{out}) }
}

// ledBy lets another board's member lead.
func ledBy(board string) edit {
	return func(s *State) { s.Etcd.Leader, s.Etcd.LedBy, s.Etcd.Progress = false, memberID(board), nil }
}

// TestSeatsAreForBoardsThatAllUnderstand: a member that is two phases behind could not talk to another one.
func TestSeatsAreForBoardsThatAllUnderstand(t *testing.T) {
	hears := Epoch{Secret: formerSecret, Phase: PhaseHears, Next: rotation1}
	for name, c := range map[string]struct {
		member Epoch
		want   bool
	}{
		"all are as far":              {hears, true},
		"a member is a phase further": {hears.Further(), true},
		"a member is two":             {hears.Further().Further(), false},
		"a member's version has none": {Epoch{}, true},
	} {
		s := changing(PhaseSpeaks)()
		s.peer("b").Epoch, s.peer("d").Epoch = c.member, hears
		if got := len(standbys(s)) > 0; got != c.want {
			t.Errorf("%s: the standby can have a seat: %v", name, got)
		}
	}
}

func TestSecretSource(t *testing.T) {
	higher := "00000002cccccccc"
	for _, tt := range []struct {
		name        string
		edit        edit
		board, next string
	}{
		{"it has what all have", same, "", ""},
		{"it has none", func(s *State) { s.Secret.Epoch.Next = "" }, "b", rotation1},
		{"a later rotation counts", inPhase("c", Epoch{Secret: formerSecret, Next: higher}), "c", higher},
		{"but not that of a board that is expelled",
			both(inPhase("c", Epoch{Secret: formerSecret, Next: higher}), expelling("c")), "", ""},
		{"an earlier one does not", func(s *State) { s.Secret.Epoch.Next = higher }, "", ""},
		{"what a board has begun with counts more", func(s *State) {
			s.Secret.Epoch.Next = higher
			s.peer("c").Epoch.Phase = PhaseHears
		}, "c", rotation1},
		{"the dead tell nothing", func(s *State) {
			s.Secret.Epoch.Next = ""
			off("b", 0)(s)
			off("c", 0)(s)
			off("d", 0)(s)
		}, "", ""},
		{"who has begun stays with it", both(inPhase("c", Epoch{Secret: formerSecret, Next: higher}),
			func(s *State) { s.Secret.Epoch.Phase = PhaseHears }), "", ""},
	} {
		s := changing(PhaseAlone)()
		tt.edit(&s)
		if board, next := SecretSource(s); board != tt.board || next != tt.next {
			t.Errorf("%s: %q %q, want %q %q", tt.name, board, next, tt.board, tt.next)
		}
	}
}

func refusalOf(request Request, expelled ...string) func(State) string {
	return func(s State) string { return SecretRefusal(s, request, expelled).Text() }
}

// joining lists a learner for board d, of which gossip shows nothing yet.
func joining(s *State) {
	s.Cluster.Members = append(slices.Clone(s.Cluster.Members),
		Member{ID: "99", PeerURL: s.peer("d").PeerURL, Learner: true})
}

func TestARotationWaitsForANewMemberByName(t *testing.T) {
	s := changing(PhaseAlone)()
	joining(&s)
	if got := Laggards(s); !slices.Equal(got, []string{"d (still joining the cluster)"}) {
		t.Errorf("the rotation waits for %q", got)
	}
}

// The last list of members may still have a board that has just left.
func TestARotationIsNotRefusedByAnOldMemberList(t *testing.T) {
	for name, c := range map[string]struct {
		edit        edit
		listed, now time.Duration // after the command
		waits       bool
	}{
		"a member seems offline": {off("b", time.Second), -time.Second, 0, true},
		"a new list confirms it": {off("b", time.Second), time.Second, time.Second, false},
		"no new list arrives":    {off("b", time.Second), -time.Second, listPatience, false},
		"all are ready":          {same, -time.Second, 0, false},
	} {
		s := changing(PhaseAlone)()
		s.Secret = Secrets{Epoch: Epoch{Secret: formerSecret}}
		for i := range s.Peers {
			s.Peers[i].Epoch = s.Secret.Epoch
		}
		c.edit(&s)
		s.Cluster.AsOf, s.Now = t0.Add(c.listed), t0.Add(c.now)
		if got := AwaitsMemberList(s, RequestRotate, t0); got != c.waits {
			t.Errorf("%s: waits %t", name, got)
		}
	}
}

func TestSecretRefusals(t *testing.T) {
	quiet := func(s *State) {
		s.Secret = Secrets{Epoch: Epoch{Secret: formerSecret}}
		for i := range s.Peers {
			s.Peers[i].Epoch = s.Secret.Epoch
		}
	}
	began := inPhase("c", Epoch{Secret: formerSecret, Phase: PhaseHears, Next: rotation1})
	for _, tt := range []struct {
		name    string
		refusal func(State) string
		edit    edit
		say     string // "": it is not refused
	}{
		{"change", refusalOf(RequestRotate), quiet, ""},
		{"change again", refusalOf(RequestRotate), same, "already"},
		{"change while others do", refusalOf(RequestRotate), both(quiet, began), "already"},
		{"change while a member is off", refusalOf(RequestRotate), both(quiet, off("b", time.Hour)),
			"b (offline, and a cluster member)"},
		{"change while a standby is off", refusalOf(RequestRotate), both(quiet, off("d", time.Hour)), ""},
		{"change while a voter is being replaced", refusalOf(RequestRotate), both(quiet, joining), ""},
		{"change while a voter has never been seen", refusalOf(RequestRotate), both(quiet, func(s *State) { s.forget("b") }),
			"b (not discovered)"},
		{"expel while a voter is being replaced", refusalOf(RequestExpel, "b"), both(quiet, joining), ""},
		{"change without a quorum", refusalOf(RequestRotate), both(quiet, func(s *State) { s.Cluster = Cluster{} }), "no quorum"},
		{"expel one that is on", refusalOf(RequestExpel, "d"), quiet, ""},
		{"expel this board", refusalOf(RequestExpel, "a"), quiet, "cannot expel itself"},
		{"expel one of two with one ID", refusalOf(RequestExpel, "d"), both(quiet, func(s *State) { s.peer("c").Twin = true }),
			"may be using a stolen disk"},
		{"expel a member that is off", refusalOf(RequestExpel, "b"), both(quiet, off("b", time.Hour)), ""},
		{"expel one while another member is off", refusalOf(RequestExpel, "b"), both(quiet, off("c", time.Hour)), "c (offline"},
		{"expel right after another expulsion", refusalOf(RequestExpel, "b"),
			both(quiet, both(off("d", time.Second), inPhase("d", Epoch{Secret: "0badcafe"}))), ""},
		{"expel while gossip still shows the board that was expelled", refusalOf(RequestExpel, "b"),
			both(quiet, inPhase("d", Epoch{Secret: "0badcafe"})), "d (locked out"},
		{"expel while a standby may be finishing a rotation", refusalOf(RequestExpel, "b"),
			both(quiet, both(off("d", time.Second),
				inPhase("d", Epoch{Secret: "0badcafe", Phase: PhaseSpeaks, Next: "00000001" + formerSecret}))), "d (offline)"},
		{"expel a member whose board this agent never saw", refusalOf(RequestExpel, "b"),
			both(quiet, func(s *State) { s.forget("b") }), ""},
		{"expel the only voter", refusalOf(RequestExpel, "b"), both(quiet, func(s *State) {
			s.Cluster.Members, s.Disk = s.Cluster.Members[1:2], Disk{State: DiskEmpty}
		}), "the only voter"},
		{"expel all voters", refusalOf(RequestExpel, "b", "c"),
			both(quiet, func(s *State) { s.Cluster.Members, s.Disk = s.Cluster.Members[1:], Disk{State: DiskEmpty} }),
			"would remove all voters"},
		{"finish", refusalOf(RequestRotateFinish), same, ""},
		{"finish nothing", refusalOf(RequestRotateFinish), quiet, "no secret rotation is in progress"},
		{"stop", refusalOf(RequestRotateStop), same, ""},
		{"stop nothing", refusalOf(RequestRotateStop), quiet, "no secret rotation is in progress"},
		{"stop too late", refusalOf(RequestRotateStop), func(s *State) { s.Secret.Epoch.Phase = PhaseHears },
			"already accept both secrets"},
		{"stop too late for others", refusalOf(RequestRotateStop), began, "already accept both secrets"},
	} {
		s := changing(PhaseAlone)()
		tt.edit(&s)
		if got := tt.refusal(s); (tt.say == "") != (got == "") || !strings.Contains(got, tt.say) {
			t.Errorf("%s: %q, want …%q…", tt.name, got, tt.say)
		}
	}
}

func TestSecretWarnings(t *testing.T) {
	for _, tt := range []struct {
		name string
		edit edit
		say  string
	}{
		{"a board is off", both(off("b", time.Hour), inPhase("b", Epoch{Secret: formerSecret})),
			"waiting for b (offline)"},
		{"both work for a day", func(s *State) { s.Speaking = t0.Add(-remindAfter) }, "`agent rotate --finish`"},
		{"all is well", same, ""},
	} {
		s := changing(PhaseSpeaks)()
		s.Lagging = t0.Add(-time.Hour)
		tt.edit(&s)
		s = Fold(s, s.Observation)
		if text := inWords(s.Warnings); (tt.say == "") != (text == "") || !strings.Contains(text, tt.say) {
			t.Errorf("%s: %q, want …%q…", tt.name, text, tt.say)
		}
	}
}
