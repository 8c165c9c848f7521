package bootstrap

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// suitedRows are the cases of a leader whose standby d could have the seat of another board. All voters answer.
func suitedRows() []row {
	since := func(byWord bool, long time.Duration) edit {
		return func(s *State) { s.Outdone = Outdone{memberID("b"), byWord, s.Now.Add(-long)} }
	}
	never := func(s *State) { profiled(3)(s); s.peer("b").Vote = VoteNever }
	slow := func(s *State) {
		profiled(3)(s)
		s.TimingInputs.Own.Sync, s.peer("b").Measures.Sync, s.peer("c").Measures.Sync = 5, 400, 5
		s.peer("d").Measures.Sync = 5
	}
	takes := func(s *State) { never(s); s.progress("d").InSync = true }
	return []row{
		{"seat/better by the profile", voter, func(s *State) { never(s); since(true, churnWindow)(s) }, Add,
			"the profile prefers d to b"},
		{"seat/better a board that the profile prefers", voter, func(s *State) {
			profiled(3)(s)
			s.peer("c").Vote, s.Want.Vote, s.peer("d").Vote = VoteRather, VoteRather, VoteRather
			since(true, churnWindow)(s)
		}, Add, "the profile prefers d to b"},
		{"restart not before the profile has said so for a minute", voter,
			func(s *State) { never(s); since(true, churnWindow-time.Second)(s) }, Wait, "the cluster has a quorum"},
		{"restart not where the standby is no better", voter,
			func(s *State) { never(s); s.peer("d").Vote = VoteNever; since(true, time.Hour)(s) }, Wait,
			"the cluster has a quorum"},
		{"restart no seat moves while a board restarts", voter,
			func(s *State) { never(s); since(true, time.Hour)(s); s.peer("c").Restarts = true }, Wait,
			"the cluster has a quorum"},
		{"restart no seat moves while the profiles differ", voter,
			func(s *State) { never(s); since(true, time.Hour)(s); s.peer("d").Voters = 5 }, Wait,
			"the cluster has a quorum"},
		{"restart no seat moves by the word of a single profile", voter,
			func(s *State) { never(s); since(true, time.Hour)(s); s.peer("d").Preferences = "others" }, Wait,
			"the cluster has a quorum"},
		{"seat/better also where the profiles ask for fewer voters than three", voter, func(s *State) {
			never(s)
			profiled(1)(s)
			since(true, churnWindow)(s)
		}, Add, "the profile prefers d to b"},
		{"restart a disk's word of a minute is no profile's", voter,
			func(s *State) { slow(s); since(true, time.Hour)(s) }, Wait, "the cluster has a quorum"},
		{"seat/better a disk that is far faster", voter,
			func(s *State) { slow(s); since(false, betterAfter)(s) }, Add, "d has a much faster disk than b"},
		{"seat/better a disk with errors", voter, func(s *State) {
			profiled(3)(s)
			s.peer("b").Failing, s.peer("d").Measures.Sync = true, 5
			since(false, betterAfter)(s)
		}, Add, "the disk of b has errors, so d will replace it"},
		{"seat/better a leader with errors on its disk lets another one lead first", voter, func(s *State) {
			profiled(3)(s)
			s.Disk.Errors, s.peer("d").Measures.Sync = 1, 5
			s.Outdone = Outdone{memberID("a"), false, s.Now.Add(-betterAfter)}
		}, Transfer, "the disk of a has errors, so d will replace it as a voter. Transferring leadership first"},
		{"restart an error is no reason for a disk that nobody has measured", voter, func(s *State) {
			profiled(3)(s)
			s.peer("b").Failing, s.peer("d").Measures = true, Measures{}
			since(false, betterAfter)(s)
		}, Wait, "the cluster has a quorum"},
		{"restart not to a disk with errors, however fast", voter,
			func(s *State) { slow(s); s.peer("d").Failing = true; since(false, betterAfter)(s) }, Wait,
			"the cluster has a quorum"},
		{"restart a disk is not called slow for a night", voter,
			func(s *State) { slow(s); since(false, betterAfter-time.Hour)(s) }, Wait, "the cluster has a quorum"},
		{"seat/better a leader lets another one lead first", voter, func(s *State) {
			profiled(3)(s)
			s.Want.Vote, s.Outdone = VoteNever, Outdone{memberID("a"), true, s.Now.Add(-churnWindow)}
		}, Transfer, "to a, so d will take over as a voter. Transferring leadership first"},
		{"seat/promote a learner that takes over votes beside the others first", learning, takes, Promote,
			"learner d is in sync"},
		{"seat/promote a learner that is in sync before its metadata shows it keeps its seat", learning,
			func(s *State) { takes(s); since(true, churnWindow)(s); s.peer("d").Member = "" }, Wait,
			"Waiting for its agent to confirm"},
		{"seat/promote and while gossip misses the voter that it outdoes", learning,
			func(s *State) { takes(s); since(true, churnWindow)(s); s.peer("b").Alive = false }, Wait,
			"learner d is in sync"},
		{"seat/surplus a learner that outdoes nobody any more", learning,
			func(s *State) { takes(s); since(true, churnWindow)(s); s.peer("d").Vote = VoteNever }, Remove,
			"learner d, because the cluster already has enough voters"},
		{"restart no other voter goes while gossip misses the one that is outdone", five,
			func(s *State) { never(s); since(true, churnWindow)(s); s.peer("b").Alive = false }, Wait,
			"the cluster has a quorum"},
		{"seat/surplus then the one that suits least goes", five, func(s *State) {
			profiled(3)(s)
			s.peer("b").Vote = VoteNever
		}, Remove, "Removing voter b"},
		{"seat/better a leader whose seat is the one too many lets another one lead first", five, func(s *State) {
			profiled(3)(s)
			s.Outdone = Outdone{memberID("a"), false, s.Now.Add(-betterAfter)}
		}, Transfer, "Transferring leadership so that a can be removed"},
		{"seat/better so does one that the profile wants least, whatever it remembers", five,
			func(s *State) { profiled(3)(s); s.Want.Vote = VoteNever }, Transfer, "a can be removed"},
		{"restart it waits until gossip shows a voter that can lead", five, func(s *State) {
			profiled(3)(s)
			s.Want.Vote = VoteNever
			for i := range s.Peers {
				s.Peers[i].Healthy = false
			}
		}, Wait, "the cluster has a quorum"},
		{"seat/surplus of two that are wanted as little the leader stays", five,
			func(s *State) { never(s); s.Want.Vote = VoteNever }, Remove, "Removing voter b"},
		{"seat/surplus the one with errors on its disk goes, however fast it is", five, func(s *State) {
			profiled(3)(s)
			s.peer("b").Failing, s.peer("c").Measures.Sync = true, 900
		}, Remove, "Removing voter b"},
		{"seat/surplus not one that is slower for a night", five, func(s *State) {
			profiled(3)(s)
			since(false, betterAfter)(s)
			s.peer("b").Measures.Used, s.peer("c").Measures.Used = 500, 900
		}, Remove, "Removing voter b"},
	}
}

// TestSlowVoter says which measured times are worth a change of the membership.
func TestSlowVoter(t *testing.T) {
	for name, c := range map[string]struct {
		voter, other, standby Measures
		want                  bool
	}{
		"both are fast":                   {Measures{Sync: 40}, Measures{Sync: 5}, Measures{Sync: 2}, false},
		"a slow card and a fast one":      {Measures{Sync: 400}, Measures{Sync: 5}, Measures{Sync: 100}, true},
		"less than four times":            {Measures{Sync: 399}, Measures{Sync: 5}, Measures{Sync: 100}, false},
		"nothing is known of the standby": {Measures{Sync: 400}, Measures{Sync: 5}, Measures{}, false},
		"a card that became slow":         {Measures{5, 0, 900}, Measures{5, 0, 20}, Measures{Sync: 5}, true},
		"much is written, and all voters are slow": {Measures{5, 0, 900}, Measures{5, 0, 800}, Measures{Sync: 5},
			false},
		"a standby that was as slow as a voter": {Measures{5, 0, 900}, Measures{5, 0, 20}, Measures{5, 0, 700},
			false},
	} {
		s := voter()
		profiled(3)(&s)
		s.TimingInputs.Own, s.peer("b").Measures, s.peer("c").Measures = c.other, c.voter, c.other
		s.peer("d").Measures = c.standby
		if m, _, byWord := findBetterBoard(s); (m != nil) != c.want || byWord {
			t.Errorf("%s: %v", name, m)
		}
	}
}

// TestLateListDoesNotRestartTheWait: how long a voter has been outdone counts on while no quorum answers for a moment,
// or another board leads, and not while this one has no vote.
func TestLateListDoesNotRestartTheWait(t *testing.T) {
	s := voter()
	profiled(3)(&s)
	s.peer("b").Vote = VoteNever
	at := func(second int, edits ...edit) Outdone {
		o := s.Observation
		o.Now, o.Cluster.AsOf = t0.Add(time.Duration(second)*time.Second), t0.Add(time.Duration(second)*time.Second)
		next := State{Observation: o}
		for _, e := range edits {
			e(&next)
		}
		s = Fold(s, next.Observation)
		return s.Outdone
	}
	if got := at(0); got.Member != memberID("b") || !got.ByWord || !got.Since.Equal(t0) {
		t.Fatalf("at first: %+v", got)
	}
	if got := at(30, func(s *State) { s.Cluster.AsOf = t0 }); !got.Since.Equal(t0) {
		t.Errorf("with a list of 30 s before: %+v", got)
	}
	if got := at(40); !got.Since.Equal(t0) {
		t.Errorf("with a new list: %+v", got)
	}
	if got := at(50, func(s *State) { s.Etcd.Leader = false }); !got.Since.Equal(t0) {
		t.Errorf("beside a follower: %+v", got)
	}
	if got := at(60, func(s *State) { s.Etcd.Learner = true }); got != (Outdone{}) {
		t.Errorf("beside a learner: %+v", got)
	}
}

// TestRebootDoesNotRestartTheDay: a voter with a failing card may well reboot every day.
func TestRebootDoesNotRestartTheDay(t *testing.T) {
	secondBest := func(s *State) {
		s.Peers = append(s.Peers, standbyPeer("e", 5))
		profiled(3)(s)
		s.peer("b").Measures.Sync, s.peer("c").Measures.Sync, s.peer("e").Measures.Sync = 5, 400, 100
		s.peer("d").Alive = false
	}
	for name, c := range map[string]struct {
		change edit
		counts bool
	}{
		"nothing changes":         {func(*State) {}, true},
		"the voter is off":        {func(s *State) { s.peer("b").Alive = false }, true},
		"the standby is off":      {func(s *State) { s.peer("d").Alive = false }, true},
		"the disk was repaired":   {func(s *State) { s.peer("b").Failing = false }, false},
		"the standby's fails too": {func(s *State) { s.peer("d").Failing = true }, false},
		"the voter was removed":   {func(s *State) { s.peer("b").Alive, s.Cluster = false, list("a", "c") }, false},
		"the voter is off, and another one is slow": {func(s *State) {
			s.peer("b").Alive, s.peer("c").Measures.Sync = false, 400
		}, true},
		"the standby is off, and a slower one outdoes another voter": {secondBest, true},
		"that standby is still off when the day is over": {func(s *State) {
			secondBest(s)
			s.Outdone.Since = s.Now.Add(-betterAfter)
		}, false},
		"the disk was repaired, and another one is slow": {func(s *State) {
			s.peer("b").Failing, s.peer("c").Measures.Sync = false, 400
		}, false},
		"the voter is off, and the profile names another one": {func(s *State) {
			s.peer("b").Alive, s.peer("c").Vote = false, VoteNever
		}, false},
	} {
		s := voter()
		profiled(3)(&s)
		s.peer("b").Failing, s.peer("d").Measures.Sync = true, 5
		s.Outdone = Outdone{memberID("b"), false, s.Now.Add(-time.Hour)}
		c.change(&s)
		if got := Fold(s, s.Observation).Outdone; (got == s.Outdone) != c.counts {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

// TestOutdoneStandsWhileItsSeatMoves: the board that learns for it is no standby any more, which says nothing of the
// voter. One that was not outdone for long yet is not remembered for that.
func TestOutdoneStandsWhileItsSeatMoves(t *testing.T) {
	s := learning()
	profiled(3)(&s)
	for long, want := range map[time.Duration]string{betterAfter: memberID("b"), betterAfter - time.Hour: ""} {
		s.Outdone = Outdone{memberID("b"), false, s.Now.Add(-long)}
		if got := Fold(s, s.Observation).Outdone.Member; got != want {
			t.Errorf("outdone for %v: then %q, want %q", long, got, want)
		}
	}
}

// TestFastDisksGetSeatsFirst: whatever their board IDs.
func TestFastDisksGetSeatsFirst(t *testing.T) {
	s := voter()
	s.Peers = append(s.Peers, standbyPeer("e", 5))
	if got := standbys(s); len(got) != 2 || got[0].ID != "d" {
		t.Fatalf("of equal disks the lowest ID: %+v", got)
	}
	s.peer("d").Measures.Sync, s.peer("e").Measures.Sync = 400, 5
	if got := standbys(s); got[0].ID != "e" {
		t.Errorf("%s gets the next seat, with the slower disk", got[0].ID)
	}
	if got := Suited(s); slices.Index(got, "e") > slices.Index(got, "d") {
		t.Errorf("founders would be %v", got)
	}
}

// TestSeatsComeToRest moves seats between boards with any disks and any words in their profiles. What is measured of
// one disk differs by half from day to day. The moves end after a few, and no board takes a seat back from the one that
// it gave it to.
func TestSeatsComeToRest(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	measured := func(m Measures) Measures {
		vary := func(ms int) int { return int(float64(ms) * (0.7 + 0.7*r.Float64())) }
		return Measures{Sync: vary(m.Sync), Used: vary(m.Used)}
	}
	for range 1000 {
		boards := make([]Peer, 7)
		for i := range boards {
			boards[i] = Peer{ID: fmt.Sprint(i), Vote: Vote(r.IntN(3)),
				Measures: Measures{Sync: 1 << r.IntN(12), Used: r.IntN(2) << r.IntN(12)}}
		}
		gave, moves := map[[2]string]bool{}, 0
		for range 50 {
			s := voter()
			profiled(3)(&s)
			s.Want.Vote, s.TimingInputs.Own = boards[0].Vote, measured(boards[0].Measures)
			s.Peers = s.Peers[:2]
			for i := range s.Peers {
				s.Peers[i].Vote, s.Peers[i].Measures = boards[i+1].Vote, measured(boards[i+1].Measures)
			}
			for i, b := range boards[3:] {
				s.Peers = append(s.Peers, with(standbyPeer("s"+b.ID, byte(10+i)),
					func(p *Peer) { p.Vote, p.Measures = b.Vote, measured(b.Measures) }))
			}
			m, to, _ := findBetterBoard(s)
			if m == nil {
				continue
			}
			from := slices.IndexFunc(s.Cluster.Members, func(o Member) bool { return o.ID == m.ID })
			successor := slices.IndexFunc(boards, func(b Peer) bool { return "s"+b.ID == to.ID })
			if moves++; gave[[2]string{boards[successor].ID, boards[from].ID}] || moves > 2*len(boards) {
				t.Fatalf("after %v board %s takes the seat of %s", gave, boards[successor].ID, boards[from].ID)
			}
			gave[[2]string{boards[from].ID, boards[successor].ID}] = true
			boards[from], boards[successor] = boards[successor], boards[from]
		}
	}
}

func TestVoterThatShouldNeverVoteSaysSo(t *testing.T) {
	for name, c := range map[string]struct {
		edit edit
		want bool
	}{
		"no standby takes its seat":  {same, true},
		"its seat is about to move":  {func(s *State) { s.Outdone.Member = s.Disk.Member }, false},
		"another board has its seat": {func(s *State) { s.Cluster = five().Cluster }, false},
		"it has not seen the others": {func(s *State) { s.Here = s.Now.Add(-time.Second) }, false},
		"the profile lets it vote":   {func(s *State) { s.Want.Vote = VoteAny }, false},
		"it has no member":           {func(s *State) { s.Etcd = Etcd{Proc: ProcStopped} }, false},
	} {
		s := voter()
		s.Want.Vote, s.Here = VoteNever, s.Now.Add(-time.Hour)
		c.edit(&s)
		if s.Warnings = warnings(s); s.Warns("never-vote") != c.want {
			t.Errorf("%s: %v", name, s.Warnings)
		}
	}
}

func TestFoundingNamesBoardsThatNeverVoteOnceAllAreOn(t *testing.T) {
	for _, c := range []struct {
		boards, never int // of six that are on
		why, hint     string
	}{
		{6, 3, "3 boards that may vote, but 4 are needed to create the cluster. The profile lists d, e and f",
			"`boards: 3` in every board's profile, but only if the fleet has no other boards"},
		{6, 4, "2 boards that may vote, but 4 are needed", "list fewer boards under `never_vote`"},
		{7, 3, "discovered 3 boards (counting this board), but 4 are needed to create the cluster. Waiting for one more board to run " +
			"Muster with this profile", ""},
	} {
		var s State
		s.Want = Want{Cluster: "lab", Boards: c.boards, Voters: 3}
		for i, name := range []string{"b", "c", "d", "e", "f"} {
			p := Peer{ID: name, Name: name, Alive: true, Boards: c.boards, Voters: 3}
			if i >= 5-c.never {
				p.Vote, p.JoinOnly = VoteNever, true
			}
			s.Peers = append(s.Peers, p)
		}
		a := decideFounding(s)
		if !strings.Contains(a.Why, c.why) || !strings.Contains(a.Hint.String(), c.hint) || c.hint == "" && a.Hint.String() != "" {
			t.Errorf("%+v: %s; %s", c, a.Why, a.Hint.String())
		}
	}
}

// FoldSeats is Fold with only the timers that seats depend on, for tests of many states.
func FoldSeats(prev State, facts Observation) State {
	s := prev
	s.Observation, s.Asks = facts, Asks{facts.Want.Voters, facts.Now.Add(-time.Hour)}
	return s.watchMembers(prev).watchNeed(prev).watchPlacement(prev)
}
