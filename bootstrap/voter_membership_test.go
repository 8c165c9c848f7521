package bootstrap

import (
	"slices"
	"time"
)

// seatRows are the cases of the board beside the leader.
func seatRows() []row {
	caughtUp := func(s *State) { s.progress("d").InSync = true }
	idle := func(d time.Duration) func(*State) {
		return func(s *State) { s.Learning.Since = t0.Add(-d) }
	}
	return []row{
		{"seat/add", voter, func(s *State) { s.Peers = append(s.Peers, standbyPeer("e", 5)); profiled(5)(s) }, Add,
			"3 of 5 voters. Adding d"},
		{"seat/add another than the one that stalled", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.Tried = map[string]Try{"d": {At: t0.Add(-time.Hour), Times: 1}}
		}, Add, "Adding e"},
		{"restart a board that could not take its seat rests", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.Tried = map[string]Try{"d": {At: t0.Add(-90 * time.Second), Times: 2},
				"e": {At: t0.Add(-30 * time.Second), Times: 1}}
		}, Wait, "d failed to join the cluster 2 times"},
		{"seat/add after its rest", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.Tried = map[string]Try{"d": {At: t0.Add(-121 * time.Second), Times: 2}}
		}, Add, "Adding e"},
		{"restart a standby of another plan does not count", voter, func(s *State) {
			s.peer("d").Plan = "another"
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
		}, Wait, "needs more standbys"},
		{"restart an even number is no gain", voter, profiled(5), Wait,
			"5 voters, but the cluster has only 3, so it needs more standbys"},
		{"restart not while a voter is silent", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.progress("c").Active = false
		}, Wait, "5 voters, but the cluster has only 3"},
		{"restart not without raft's word", voter, func(s *State) {
			s.Peers, s.Etcd.Progress = append(s.Peers, standbyPeer("e", 5)), nil
			profiled(5)(s)
		}, Wait, "5 voters, but the cluster has only 3"},
		{"restart not on an old list", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5))
			profiled(5)(s)
			s.Cluster.AsOf = t0.Add(-time.Minute)
		}, Wait, "is running as a voter"},
		{"restart not beside a follower", voter, func(s *State) {
			s.Peers, s.Etcd.Leader = append(s.Peers, standbyPeer("e", 5)), false
			profiled(5)(s)
		}, Wait, "is running as a voter"},

		{"seat/promote", learning, caughtUp, Promote, "learner d is in sync"},
		{"seat/promote not yet", learning, nil, Wait, "learner d is catching up"},
		{"seat/promote not while its board is to restart", learning,
			func(s *State) { caughtUp(s); s.peer("d").Restarts = true }, Wait,
			"needs to restart before it becomes a voter"},
		{"seat/promote not while a voter is silent", learning,
			func(s *State) { caughtUp(s); s.progress("b").Active = false }, Wait, "until all voters respond"},
		{"seat/replace under a learner in sync", learning, func(s *State) { caughtUp(s); gone(s) }, Remove,
			"voter b has been offline for 11m0s"},

		{"seat/stalled", learning, idle(stallLog), Remove, "it is not catching up"},
		{"seat/stalled its board is gone", learning,
			func(s *State) { idle(stallGone)(s); s.peer("d").Alive, s.progress("d").Active = false, false }, Remove,
			"its board is offline"},
		{"seat/stalled never started", learning, func(s *State) {
			idle(stallStart)(s)
			*s.peer("d"), s.Seat = standbyPeer("d", 4), Seat{"99", "d", "d1"}
			s.progress("d").Active = false
		}, Remove, "its etcd did not start"},
		{"seat/stalled its board lost the disk", learning, func(s *State) {
			*s.peer("d"), s.Seat = standbyPeer("d", 4), Seat{"99", "d", "d0"}
		}, Remove, "disk was replaced or erased"},
		{"seat/stalled its board moved before it started", learning, func(s *State) {
			*s.peer("d"), s.Seat = standbyPeer("d", 7), Seat{"99", "d", "d1"}
			s.progress("d").Active = false
		}, Remove, "address has changed"},
		{"seat/stalled nobody knows whose", learning, func(s *State) {
			idle(stallUnclaimed)(s)
			*s.peer("d"), s.progress("d").Active, s.member("d").Started = standbyPeer("d", 4), false, false
		}, Remove, "does not belong to any known board"},
		{"seat/promote a snapshot takes its time", learning,
			func(s *State) { idle(stallLog)(s); s.progress("d").Snapshot = true }, Wait, "is catching up"},

		{"seat/replace", voter, gone, Remove, "voter b has been offline for 11m0s"},
		{"seat/replace by the only standby, which is where the dead voter was", voter, func(s *State) {
			gone(s)
			for i := range s.Peers {
				if s.Peers[i].Role == "standby" {
					s.Peers[i].PeerURL = s.member("b").PeerURL
				}
			}
		}, Remove, "voter b has been offline for 11m0s"},
		{"restart a voter is not unseen for long", voter, func(s *State) {
			gone(s)
			s.Unseen[memberID("b")] = t0.Add(-9 * time.Minute)
		}, Wait, "a standby will replace it once that reaches 10m"},
		{"restart raft has not told of it yet", voter, func(s *State) {
			gone(s)
			s.Etcd.Progress = active("a", "c")
		}, Wait, "offline for 11m0s"},
		{"restart nobody to take the seat", voter, func(s *State) { gone(s); s.peer("d").Alive = false }, Wait,
			"no standby is available to replace it"},
		{"restart two voters are silent", voter, func(s *State) { gone(s); s.progress("c").Active = false }, Wait,
			"offline for 11m0s"},
		{"restart never replaced", voter, func(s *State) { gone(s); s.Want.ReplaceAfter = 0 }, Wait,
			"offline for 11m0s"},
		{"restart not right after a mains cut", voter, func(s *State) {
			gone(s)
			s.Moves = []Move{{"c", t0.Add(-time.Second)}, {"d", t0.Add(-time.Second)}}
		}, Wait, "offline for 11m0s"},
		{"seat/replace one board that comes and goes is no mains cut", voter, func(s *State) {
			gone(s)
			s.Moves = []Move{{"d", t0.Add(-time.Second)}, {"d", t0.Add(-2 * time.Second)}}
		}, Remove, "voter b"},

		{"restart a standby's profile forbids the replacement", voter,
			func(s *State) { gone(s); s.peer("d").Voters = 1 }, Wait,
			"a replacement cannot be added while the profile on d sets `voters: 1`"},
		{"restart a standby without TLS could not take the seat", voter,
			func(s *State) { gone(s); s.peer("d").PeerURL = "http://10.0.0.4:2380" }, Wait, "no standby is available"},
		{"restart the leader's profile forbids the replacement", voter,
			func(s *State) { gone(s); s.Want.Voters = 1 }, Wait, "the profile on a sets `voters: 1`"},
		{"restart all profiles forbid the replacement", voter, func(s *State) { profiled(1)(s); gone(s) }, Wait,
			"a replacement cannot be added"},
		{"seat/promote a profile forbids the learner to replace a voter", learning,
			func(s *State) { caughtUp(s); gone(s); s.peer("d").Voters = 1 }, Wait, "until all voters respond"},
		{"restart another silent voter keeps the replacement out", five, func(s *State) {
			gone(s)
			s.Peers = append(s.Peers, standbyOf5("f", 6), standbyOf5("g", 7))
			s.progress("c").Active = false
		}, Wait, "cannot add a member while c is not responding"},
		{"restart two dead voters and one standby", five,
			func(s *State) { twoGone(s); s.Peers = append(s.Peers, standbyOf5("f", 6)) }, Wait,
			"needs 2 standbys, but the fleet has only 1"},
		{"seat/replace two dead voters and two standbys", five,
			func(s *State) { twoGone(s); s.Peers = append(s.Peers, standbyOf5("f", 6), standbyOf5("g", 7)) }, Remove,
			"voter b"},
		{"seat/replace three voters survive more than four with a dead one", func() State { return of(five, 4) },
			func(s *State) { gone(s); *s.peer("e") = standbyOf5("e", 5) }, Remove, "voter b"},
		{"seat/replace a surplus voter needs no replacement", five,
			func(s *State) { profiled(3)(s); gone(s); s.Peers = append(s.Peers, standbyPeer("f", 6)) }, Remove,
			"voter b"},
		{"restart a re-flashed board's profile forbids its replacement", voter,
			func(s *State) { otherLife(s); s.peer("b").Voters = 1 }, Wait, "the cluster has a quorum"},
		{"restart a re-flashed board may not vote, and no other is there", voter,
			func(s *State) { otherLife(s); s.peer("b").Vote = VoteNever; s.forget("d") }, Wait, "has a quorum"},
		{"re-flashed a board that has left needs no replacement", voter, func(s *State) {
			otherLife(s)
			s.peer("b").Role, s.peer("b").State = "none", Leave
			s.forget("d")
		}, Remove, "board b came back"},
		{"re-flashed no profile asks for its seat", voter, func(s *State) { otherLife(s); profiled(1)(s) }, Remove,
			"board b came back"},

		{"seat/replace one that does not vote though its board is on", voter, mute(20 * time.Minute), Remove,
			"voter b has not responded to the leader for 20m0s although its board is online. Removing it"},
		{"restart one that does not vote has longer than one that is gone", voter, mute(19 * time.Minute), Wait,
			"Voter b has not responded to the leader for 19m0s although its board is online, and a standby will replace it once that reaches 20m"},
		{"restart one that restarts is nothing to tell of", voter,
			func(s *State) { mute(5 * time.Second)(s); s.forget("d") }, Wait, "the cluster has a quorum"},
		{"restart one that does not vote, and nobody to take its seat", voter,
			func(s *State) { mute(time.Hour)(s); s.peer("d").Alive = false }, Wait,
			"has not responded to the leader for 1h0m0s although its board is online, and no standby"},
		{"seat/replace by raft's word although it was away for a moment since", voter, func(s *State) {
			mute(20 * time.Minute)(s)
			s.peer("b").Alive, s.Unseen = false, map[string]time.Time{memberID("b"): t0.Add(-time.Minute)}
		}, Remove, "voter b has not responded to the leader for 20m0s. Removing it"},
		{"restart the longest replace_after of all profiles counts", voter,
			func(s *State) { gone(s); s.peer("d").ReplaceAfter = time.Hour }, Wait, "a standby will replace it once that reaches 1h"},
		{"restart one profile says never", voter, func(s *State) { gone(s); s.peer("d").ReplaceAfter = -time.Second },
			Wait, "Voter b has been offline for 11m0s"},
		{"seat/replace a shorter replace_after of another does not count against it", voter,
			func(s *State) { gone(s); s.peer("d").ReplaceAfter = time.Minute }, Remove, "voter b"},

		{"seat/replace a leader that sees no standby, nor a voter that answers, hands over", voter, blind, Transfer,
			"Transferring leadership to c, which may be able to reach more"},
		{"seat/replace it goes on handing over for a moment", voter,
			func(s *State) { blind(s); s.Handed = t0.Add(-time.Second) }, Transfer, "Transferring leadership"},
		{"restart it hands over once in a while", voter,
			func(s *State) { blind(s); s.Handed = t0.Add(-9 * time.Minute) }, Wait,
			"no standby is available to replace it"},
		{"restart who sees the voters that answer is not blind", voter,
			func(s *State) { blind(s); s.peer("c").Alive = true }, Wait, "no standby is available to replace it"},

		{"seat/surplus", five, profiled(3), Remove, "5 voters instead of 3. Removing voter e"},
		{"seat/surplus down to three, not to one", five, profiled(1), Remove, "5 voters instead of 3"},
		{"seat/surplus rather a voter that has not answered for a minute", five,
			func(s *State) { profiled(3)(s); mute(churnWindow)(s) }, Remove, "Removing voter b"},
		{"restart a voter does not lose its seat for a restart", five,
			func(s *State) { profiled(3)(s); mute(churnWindow - time.Second)(s) }, Wait, "the cluster has a quorum"},
		{"restart never from three to one", voter, profiled(1), Wait,
			"run `agent leave` on the boards that should stop being voters"},
		{"restart two stay two", func() State { return of(voter, 2) }, profiled(1), Wait,
			"The profile sets `voters: 1`"},
		{"restart one board asks for fewer", five, func(s *State) { s.Want.Voters = 3 }, Wait,
			"the cluster has a quorum"},
		{"restart another board asks for more", five, func(s *State) { profiled(3)(s); s.peer("e").Voters = 7 }, Wait,
			"the cluster has a quorum"},
		{"restart who asks for more and is not a voter has a say too", five, func(s *State) {
			s.Peers = append(s.Peers, with(standbyPeer("f", 6), func(p *Peer) { p.Voters = 5 }))
			s.Want.Voters, s.Asks = 3, Asks{5, t0.Add(-time.Hour)}
		}, Wait, "the cluster has a quorum"},
		{"restart not before a minute", five, func(s *State) {
			profiled(3)(s)
			s.Asks.Since = t0.Add(-59 * time.Second)
		}, Wait, "One will be removed once all profiles have had the same `voters` for a minute"},
		{"restart the profile of a voter that answers is not seen", five,
			func(s *State) { profiled(3)(s); s.peer("e").Alive = false }, Wait,
			"5 voters instead of 3. One will be removed once"},
		{"restart a voter that answers shows no profile", five,
			func(s *State) { profiled(3)(s); s.peer("e").Voters = 0 }, Wait,
			"5 voters instead of 3. One will be removed once"},
		{"restart one board asks for more than there are", voter, func(s *State) {
			s.Peers = append(s.Peers, standbyPeer("e", 5), standbyPeer("f", 6))
			s.Want.Voters = 5
		}, Wait, "the cluster has a quorum"},
		{"seat/surplus learner", learning, func(s *State) { caughtUp(s); profiled(3)(s) }, Remove,
			"learner d, because the cluster already has enough voters"},
		{"seat/replace a learner that is not needed does not keep a dead voter", learning,
			func(s *State) { caughtUp(s); profiled(3)(s); gone(s) }, Remove, "voter b"},
		{"seat/promote not while it is not clear whether it is needed", learning,
			func(s *State) { caughtUp(s); s.peer("c").Voters = 3 }, Wait, "If it is still needed"},
		{"seat/promote a learner is not needed only after a minute", learning,
			func(s *State) { caughtUp(s); profiled(3)(s); s.Asks.Since = t0 }, Wait,
			"If it is still needed"},

		{"restart an ID of two boards says nothing of a disk", voter, func(s *State) { otherLife(s); twin("b")(s) },
			Wait, "Two boards are using, or recently used, the board ID b (b)"},
		{"re-flashed once it has been one board's for a while", voter,
			func(s *State) { otherLife(s); s.Twins = map[string]time.Time{"b": t0.Add(-time.Hour)} }, Remove,
			"board b came back"},
		{"seat/promote a learner whose board's ID two boards show keeps its time", learning, func(s *State) {
			*s.peer("d"), s.Seat = standbyPeer("d", 4), Seat{"99", "d", "d0"}
			twin("d")(s)
		}, Wait, "is catching up"},
	}
}

// profiled lets all profiles ask for so many voters, and have done so for long.
func profiled(n int) edit {
	return func(s *State) {
		s.Peers = slices.Clone(s.Peers)
		for i := range s.Peers {
			s.Peers[i].Voters = n
		}
		s.Want.Voters, s.Asks = n, Asks{n, s.Now.Add(-time.Hour)}
	}
}

// five is the leader of five voters, all of which answer.
func five() State {
	s := voter()
	*s.peer("d") = with(peer("d", 4), holding(planID()))
	s.Peers = append(s.Peers, with(peer("e", 5), holding(planID())))
	s.peer("d").Member, s.peer("e").Member = "44", "55"
	s.Cluster.Members = append(s.Cluster.Members, Member{ID: "44", Name: "d", Started: true,
		PeerURL: s.peer("d").PeerURL}, Member{ID: "55", Name: "e", Started: true, PeerURL: s.peer("e").PeerURL})
	s.Etcd.Progress = append(s.Etcd.Progress, Progress{Member: "44", Active: true, InSync: true},
		Progress{Member: "55", Active: true, InSync: true})
	profiled(5)(&s)
	return s
}

// of leaves only the first members in a cluster.
func of(base func() State, n int) State {
	s := base()
	s.Cluster.Members, s.Etcd.Progress = s.Cluster.Members[:n], s.Etcd.Progress[:n]
	return s
}

// mute lets raft hear nothing of voter b, whose board is on.
func mute(d time.Duration) edit {
	return func(s *State) {
		s.progress("b").Active = false
		s.Silent = map[string]time.Time{memberID("b"): s.Now.Add(-d)}
	}
}

// blind is a leader whose gossip shows nobody any more.
func blind(s *State) {
	gone(s)
	for i := range s.Peers {
		s.Peers[i].Alive = false
	}
}

// otherLife lets the board of voter b live on with another disk.
func otherLife(s *State) {
	*s.peer("b") = with(standbyPeer("b", 2), func(p *Peer) { p.Life = "b2" })
	s.progress("b").Active = false
}

// twin lets a board's ID have been two boards' a moment ago.
func twin(board string) edit {
	return func(s *State) { s.Twins = map[string]time.Time{board: s.Now.Add(-time.Minute)} }
}

func standbyPeer(id string, n byte) Peer {
	return with(peer(id, n), func(p *Peer) { p.Role = "standby" })
}

func standbyOf5(id string, n byte) Peer {
	return with(standbyPeer(id, n), func(p *Peer) { p.Voters = 5 })
}

// twoGone lets voters b and c be unseen for longer than the profiles allow.
func twoGone(s *State) {
	gone(s)
	s.peer("c").Alive, s.progress("c").Active = false, false
	s.Unseen[memberID("c")] = s.Unseen[memberID("b")]
}
