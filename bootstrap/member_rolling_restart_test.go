package bootstrap

import (
	"testing"
	"time"
)

// follower is a voter of three that does not lead and was asked to restart.
func follower() State {
	s := voter()
	s.Etcd.Leader, s.Etcd.Progress = false, nil
	s.Restart = RestartRequest{Since: t0.Add(-5 * time.Second), Why: "version 2 is installed"}
	return s
}

// withLock is the same while it holds the restart lock.
func withLock() State {
	s := follower()
	s.RestartLock.Until = t0.Add(time.Minute)
	return s
}

// offTiming is the same with an etcd that runs with another raft timing than the fleet's.
func offTiming() State {
	s := withLock()
	s.Restart, s.TimingDiffers, s.RaftTiming, s.TimingInputs.Runs = RestartRequest{}, t0.Add(-5*time.Second), 200, 100
	return s
}

// restartRows are the cases of an agent that was asked to restart.
func restartRows() []row {
	return []row{
		{"restart/asked", follower, nil, TakeRestartLock,
			"restart requested: version 2 is installed. Requesting the restart lock"},
		{"idle/no-address a restart waits", follower, func(s *State) { s.Self.PeerURL = "" }, Wait, "no IP address"},
		{"restart/asked without an address, on its way down", follower, func(s *State) {
			s.Self.PeerURL, s.Restart.Down = "", true
		}, RestartAgent, ""},
		{"restart/asked with the lock", withLock, nil, RestartAgent, "restart requested"},
		{"restart/asked another has the lock", follower, func(s *State) { s.RestartLock.Denied = t0.Add(-time.Second) }, Wait,
			"another board holds the restart lock"},
		{"restart/asked etcd grants no lock", follower,
			func(s *State) { s.RestartLock.Denied, s.RestartLock.Why = t0.Add(-time.Second), "etcd has no space" }, Wait,
			"is installed. The restart is waiting, because etcd has no space"},
		{"restart/asked etcd grants no lock for long", follower, func(s *State) {
			s.RestartLock.Denied, s.RestartLock.Why, s.Restart.Since =
				t0.Add(-time.Second), "etcd has no space", t0.Add(-time.Hour)
		}, Hold, "etcd has no space"},
		{"restart/asked asks again", follower, func(s *State) { s.RestartLock.Denied = t0.Add(-2 * time.Second) },
			TakeRestartLock, ""},
		{"restart/asked its lock may have expired", withLock, func(s *State) { s.RestartLock.Until = t0 }, TakeRestartLock, ""},
		{"restart/asked another voter is not healthy", withLock, func(s *State) { s.peer("b").Healthy = false }, Wait,
			"because b is not healthy"},
		{"restart/asked another voter is gone", withLock, func(s *State) { s.peer("b").Alive = false }, Wait,
			"because b is not healthy"},
		{"restart/asked another voter was never seen", withLock, func(s *State) { s.forget("b") }, Wait,
			"because b is not healthy"},
		{"restart/asked beside a learner", withLock, func(s *State) {
			s.Cluster.Members = append(s.Cluster.Members, Member{ID: "99", PeerURL: "https://10.0.0.4:2380",
				Learner: true, Started: true})
		}, Wait, "is still a learner"},
		{"restart/asked no quorum answers", withLock, func(s *State) { s.Cluster.AsOf = t0.Add(-time.Minute) }, Wait,
			"because no quorum is reachable"},
		{"restart/asked in vain for long", withLock, func(s *State) {
			s.peer("b").Healthy, s.Restart.Since = false, t0.Add(-time.Hour)
		}, Hold, "because b is not healthy"},
		{"restart/asked the leader goes last", follower,
			func(s *State) { s.Etcd.Leader, s.peer("c").Restarts = true, true }, Wait,
			"is the leader and restarts after c"},
		{"restart/asked the leader that goes last lets the others have the lock", withLock,
			func(s *State) { s.Etcd.Leader, s.peer("c").Restarts = true, true }, ReleaseRestartLock,
			"is the leader and restarts after c"},
		{"restart/asked the leader does so after long too", withLock, func(s *State) {
			s.Etcd.Leader, s.peer("c").Restarts, s.Restart.Since = true, true, t0.Add(-time.Hour)
		}, ReleaseRestartLock, "is the leader and restarts after c"},
		{"restart/asked the leader keeps it while others are not well", withLock, func(s *State) {
			s.Etcd.Leader, s.peer("c").Restarts, s.peer("b").Healthy = true, true, false
		}, Wait, "because b is not healthy"},
		{"restart/asked the leader listens first", follower,
			func(s *State) { s.Etcd.Leader, s.Restart.Since = true, t0 }, Wait, "is the leader, and first checks"},
		{"restart/asked the leader still listens after a second", follower,
			func(s *State) { s.Etcd.Leader, s.Restart.Since = true, t0.Add(-time.Second) }, Wait,
			"is the leader, and first checks"},
		{"restart/asked an awaited leader listens too", follower,
			func(s *State) { s.Etcd.Leader, s.Restart.Since, s.Restart.Awaited = true, t0, true }, Wait,
			"is the leader, and first checks"},
		{"restart/asked an awaited leader listens briefly", follower, func(s *State) {
			s.Etcd.Leader, s.Restart.Since, s.Restart.Awaited = true, t0.Add(-time.Second), true
		}, TakeRestartLock, ""},
		{"restart/asked an awaited leader goes last", follower, func(s *State) {
			s.Etcd.Leader, s.Restart.Awaited, s.peer("c").Restarts = true, true, true
		}, Wait, "is the leader and restarts after c"},
		{"restart/asked a follower does not wait for others", follower, func(s *State) { s.peer("c").Restarts = true },
			TakeRestartLock, ""},
		{"restart/asked the leader hands over", withLock, func(s *State) { s.Etcd.Leader = true }, Transfer,
			"Transferring leadership to b"},
		{"restart/asked the only voter", follower, func(s *State) { s.Etcd.Leader, s.Cluster = true, list("a") },
			RestartAgent, "restart requested"},
		{"restart/asked a standby", empty, func(s *State) {
			s.Self.ID, s.Self.Life, s.Plan, s.Cluster = "d", "d1", plan(), list("a", "b", "c")
			s.Restart.Since = t0
		}, RestartAgent, "restart requested"},
		{"restart/asked without a profile", func() State {
			return State{Now: t0, Restart: RestartRequest{Since: t0}}
		}, nil, RestartAgent, ""},
		{"restart/asked a learner", follower, func(s *State) { s.Etcd.Learner = true }, RestartAgent, ""},
		{"restart/asked a learner lets the leader hear of it", follower,
			func(s *State) { s.Etcd.Learner, s.Restart.Since = true, t0 }, Wait, "the leader does not promote this board"},
		{"restart/asked a learner that goes down waits for nobody", follower, func(s *State) {
			s.Etcd.Learner, s.Restart.Since, s.Restart.Down = true, t0, true
		}, RestartAgent, ""},
		{"restart/asked etcd keeps crashing", follower,
			func(s *State) { s.Etcd = Etcd{Proc: ProcBackoff, RetryAt: t0.Add(time.Minute)} }, RestartAgent, ""},
		{"restart a request to restart waits while etcd starts", follower, func(s *State) { s.Etcd.Proc = ProcStarting },
			Wait, "etcd is starting"},
		{"restart/asked a board that goes down waits for a member while it holds the lock", withLock, func(s *State) {
			s.Restart.Down, s.peer("b").Alive, s.peer("b").Since = true, false, t0.Add(-5*time.Second)
		}, Wait, "because b is not healthy"},
		{"restart/asked a board that powers off alone takes the lock", follower, func(s *State) {
			s.Restart.Down, s.Restart.PowersOff, s.peer("b").Restarts = true, true, true
		}, TakeRestartLock, ""},
		{"restart/asked two of three power off", follower, func(s *State) {
			s.Restart.Down, s.Restart.PowersOff, s.peer("b").PowersOff = true, true, true
		}, RestartAgent, "so many voters are powering off"},
		{"restart/asked the second board powers off after the first", follower, func(s *State) {
			s.Restart.Down, s.Restart.PowersOff, s.peer("b").PowersOff = true, true, true
			s.peer("b").Alive, s.peer("b").Since = false, t0.Add(-5*time.Second)
		}, RestartAgent, "so many voters are powering off"},
		{"restart/asked a board that reboots while one powers off takes the lock", follower, func(s *State) {
			s.Restart.Down, s.peer("b").PowersOff = true, true
		}, TakeRestartLock, ""},
		{"restart/asked a board that goes down waits for no dead one", withLock, func(s *State) {
			s.Restart.Down, s.peer("b").Alive, s.peer("b").Since = true, false, t0.Add(-time.Hour)
		}, RestartAgent, ""},
		{"restart/asked a board that goes down does not take a member for dead that it never saw", withLock,
			func(s *State) {
				s.Restart.Down = true
				s.forget("b")
			}, Wait, "because b is not healthy"},
		{"restart/asked a board that goes down without a quorum", follower,
			func(s *State) { s.Restart.Down, s.Cluster.AsOf = true, time.Time{} }, RestartAgent, ""},
		{"restart/asked one that is stopped waits for an election", follower, func(s *State) {
			s.Restart.Down, s.Etcd.Quorum, s.Leaderless = true, QuorumLost, t0.Add(-electionGrace+time.Second)
		}, Wait, "no quorum is reachable"},
		{"restart/asked one that is stopped waits for no lost quorum", follower, func(s *State) {
			s.Restart.Down, s.Etcd.Quorum, s.Leaderless = true, QuorumLost, t0.Add(-electionGrace)
		}, RestartAgent, ""},
		{"restart/asked one that is stopped waits if its etcd has missed a poll", follower, func(s *State) {
			s.Restart.Down, s.Etcd.Quorum, s.Unanswered = true, QuorumUnknown, t0
		}, Wait, "no quorum is reachable"},
		{"restart/asked one that is stopped does not wait for an etcd that hangs", follower, func(s *State) {
			s.Restart.Down, s.Etcd.Quorum, s.Unanswered = true, QuorumUnknown, t0.Add(-electionGrace)
		}, RestartAgent, ""},
		{"restart/asked one that is stopped waits for its first member list", follower, func(s *State) {
			s.Restart.Down, s.Restart.Since, s.Cluster = true, t0, Cluster{}
		}, Wait, "no quorum is reachable"},
		{"restart/asked a leader that goes down does not wait for others to go first", withLock, func(s *State) {
			s.Restart.Down, s.Etcd.Leader, s.peer("c").Restarts = true, true, true
		}, Transfer, ""},
		{"restart/asked etcd runs with another timing", offTiming, func(s *State) { s.RestartLock = RestartLock{} },
			TakeRestartLock,
			"the fleet's heartbeat interval is now 200ms, but this member still uses 100ms. Requesting the restart lock"},
		{"restart/asked etcd alone with the lock", offTiming, nil, RestartEtcd, "etcd on this board needs to restart"},
		{"restart/asked etcd alone is no reason for a person", offTiming, func(s *State) {
			s.peer("b").Healthy, s.TimingDiffers = false, t0.Add(-time.Hour)
		}, Wait, "because b is not healthy"},
		{"restart/asked etcd alone the leader hands over", offTiming, func(s *State) { s.Etcd.Leader = true }, Transfer,
			"Transferring leadership to b"},
		{"restart/asked the agent comes before etcd alone", offTiming,
			func(s *State) { s.Restart = RestartRequest{Since: t0, Why: "version 2 is installed"} }, RestartAgent,
			"version 2"},
		{"restart another timing is nothing without a quorum", offTiming, func(s *State) { s.Etcd.Quorum = QuorumLost },
			Wait, "waiting for a leader"},
		{"restart another timing is nothing to a learner", offTiming,
			func(s *State) { s.Etcd.Learner, s.RestartLock = true, RestartLock{} }, Wait, "as a learner"},
		{"restart another timing is nothing to a single voter", offTiming,
			func(s *State) { s.Cluster, s.RestartLock = list("a"), RestartLock{} }, Wait, "is running as a voter"},
		{"idle/no-address stands above another timing", offTiming,
			func(s *State) { s.Self.PeerURL, s.Self.Address = "", "" }, Wait, "no IP address"},
		{"leave stands above another timing", offTiming,
			func(s *State) { s.Disk.Intent.Do, s.Request, s.peer("b").Healthy = IntentLeave, RequestLeave, false }, Wait, "asked to leave"},
		{"restart with the fleet's timing releases the lock", offTiming, func(s *State) { s.TimingDiffers = time.Time{} },
			ReleaseRestartLock, "is running as a voter"},
		{"moved stands above a request to restart", withLock,
			func(s *State) { s.Self.PeerURL = "https://10.0.0.9:2380" },
			Stop, "this board moved"},
		{"restart releases the lock", withLock, func(s *State) { s.Restart = RestartRequest{} }, ReleaseRestartLock,
			"is running as a voter"},
		{"restart gives back what an agent before this one took, if it did", withLock,
			func(s *State) { s.Restart, s.RestartLock = RestartRequest{}, RestartLock{Unknown: true} }, ReleaseRestartLock,
			"is running as a voter"},
		{"restart gives back a lock that a new leader may have renewed", withLock,
			func(s *State) { s.Restart, s.RestartLock = RestartRequest{}, RestartLock{Until: t0.Add(-time.Minute)} },
			ReleaseRestartLock, "is running as a voter"},
		{"restart does not ask all the time", withLock, func(s *State) {
			s.Restart, s.RestartLock = RestartRequest{}, RestartLock{Unknown: true, Denied: t0.Add(-time.Second)}
		}, Wait, "is running as a voter"},
		{"restart does so once it is well", withLock, func(s *State) {
			s.Restart, s.RestartLock, s.Etcd.Quorum = RestartRequest{}, RestartLock{Unknown: true}, QuorumLost
		}, Wait, "waiting for a leader"},
		{"restart/asked asks for a lock that it may have", follower, func(s *State) { s.RestartLock.Unknown = true },
			TakeRestartLock, "Requesting the restart lock"},
		{"restart keeps the lock until it is well", withLock,
			func(s *State) { s.Restart, s.Etcd.Quorum = RestartRequest{}, QuorumLost }, Wait, "waiting for a leader"},
	}
}

func TestAPlannedRestartIsOverAfterAWhile(t *testing.T) {
	s := voter()
	if InPlannedRestart(s) {
		t.Error("before any restart")
	}
	s.RestartLock.Until = s.Now.Add(time.Minute)
	s = s.Note(Action{Do: RestartEtcd, Row: RestartAsked})
	for _, c := range []struct {
		after          time.Duration
		released, want bool
	}{{time.Second, true, true}, {restartShows, true, false}, {restartShows, false, true}, {time.Minute, false, false}} {
		later := s
		if later.Now = s.Now.Add(c.after); c.released {
			later.RestartLock = RestartLock{}
		}
		if InPlannedRestart(later) != c.want {
			t.Errorf("%+v", c)
		}
	}
}
