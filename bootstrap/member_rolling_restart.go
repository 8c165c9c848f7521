package bootstrap

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"muster/internal/problem"
)

// RestartRequest is a request to stop this board's agent gracefully and restart it. The zero value means none.
type RestartRequest struct {
	Since time.Time `json:"Since"`
	Why   string    `json:"Why"`  // the reason, as part of a sentence
	Down  bool      `json:"Down"` // the board shuts down within seconds in any case
	Etcd  bool      `json:"Etcd"` // restart only etcd; such a request can wait for ever
	// Awaited says that the caller waits for this restart, and so asks no other board meanwhile.
	Awaited bool `json:"Awaited,omitempty"`
	// PowersOff says that a board that goes Down stays off, unlike in a reboot or a restart of the service.
	PowersOff bool `json:"PowersOff,omitempty"`
}

// RestartLock is this board's view of the restart lock, which lets one voter at a time go down in a rolling restart.
// The lock is an etcd lease that only one board can be granted.
type RestartLock struct {
	Until   time.Time `json:"Until"`   // the earliest expiry; zero: this board does not hold the lock
	Unknown bool      `json:"Unknown"` // this board may hold the lock: a previous agent may have acquired it
	Denied  time.Time `json:"Denied"`  // when this board was last denied the lock
	Why     string    `json:"Why"`     // the reason for the denial, unless another board held the lock
}

// restartPatience is how long a requested restart may wait before the board holds. A rolling restart of a large fleet
// takes a few minutes.
const restartPatience = 30 * time.Minute

// lockRetry is how long a board waits after it was denied the restart lock.
const lockRetry = 2 * time.Second

// Errors of a request for the restart lock.
var (
	// ErrRestartLockTaken means that another board holds the lock.
	ErrRestartLockTaken = errors.New("another board holds the restart lock")
	// ErrNoRestartLock means that etcd cannot grant the lock until it is repaired.
	ErrNoRestartLock = errors.New("etcd cannot grant the restart lock")
)

// After returns the lock state after etcd has answered TakeRestartLock or ReleaseRestartLock; other verbs change
// nothing. until is the earliest expiry of a granted lock.
func (t RestartLock) After(do Verb, now, until time.Time, err error) RestartLock {
	switch {
	case do != TakeRestartLock && do != ReleaseRestartLock:
	case errors.Is(err, ErrRestartLockTaken):
		t.Denied, t.Why = now, ""
	case errors.Is(err, ErrNoRestartLock):
		t.Denied, t.Why = now, err.Error()
	case err != nil:
		t.Unknown = true // the request may have succeeded
	case do == TakeRestartLock:
		t = RestartLock{Until: until}
	default:
		t = RestartLock{}
	}
	return t
}

// held reports whether this board certainly holds the lock.
func (t RestartLock) held(now time.Time) bool { return now.Before(t.Until) }

// restartShows is how long a restart of etcd may show in probes. It also covers a restart without the lock.
const restartShows = 15 * time.Second

// InPlannedRestart reports whether this board's member may be away on purpose, or has just been. The board holds the
// restart lock until it is healthy again. If etcd does not come back, the lock expires.
func InPlannedRestart(s State) bool {
	return s.RestartLock.held(s.Now) || !s.Restarted.IsZero() && s.Now.Sub(s.Restarted) < restartShows
}

// withRestart replaces a Wait or Hold with the next step of a pending restart: wait for healthy members, acquire the
// restart lock, transfer leadership, restart. A board that does not vote needs no lock.
func withRestart(s State, a Action) Action {
	if s.Restart.Down && s.Etcd.Proc != ProcRunning && s.Etcd.Proc != ProcStarting {
		return Action{Do: RestartAgent, Row: RestartAsked, Why: restartPrefix + s.Restart.Why}
	}
	s.Restart = PendingRestart(s)
	if a.Do != Wait && a.Do != Hold {
		return mentionRestart(s, a)
	}
	if s.Restart.Since.IsZero() {
		return releaseLock(s, a)
	}
	last, say := RestartAgent, restartPrefix+s.Restart.Why
	able := ownsMember(s) && s.Self.PeerURL != ""
	switch {
	case s.Restart.Etcd && !otherwiseHealthy(s, a):
		return a
	case s.Restart.Etcd:
		last, say = RestartEtcd, "etcd on this board needs to restart: "+s.Restart.Why
	}
	switch {
	case s.Etcd.Proc == ProcStarting && !s.Restart.Down:
		return mentionRestart(s, a)
	case s.Etcd.Proc == ProcRunning && s.Etcd.Learner && !s.Restart.Down && s.Now.Sub(s.Restart.Since) < restartNotice:
		return waitToRestart(s,
			say+". Waiting briefly so that the leader does not promote this board just before the restart",
			recheckInterval)
	case s.Etcd.Proc != ProcRunning || s.Etcd.Learner:
		return Action{Do: RestartAgent, Row: RestartAsked, Why: say}
	case !able && !s.Restart.Down:
		// The owner must see the board's own problem first.
		return mentionRestart(s, a)
	}
	why := RestartRefusal(s)
	if s.Restart.Down && (!able || quorumStaysSilent(s)) {
		// Waiting would save no quorum, and the lock cannot be requested.
		return Action{Do: RestartAgent, Row: RestartAsked, Why: say}
	}
	if s.Restart.Down && quorumPowersOff(s) {
		return Action{Do: RestartAgent, Row: RestartAsked, Why: say + ". Not waiting for the restart lock (which " +
			"lets only one board restart at a time), because so many voters are powering off that quorum will be " +
			"lost anyway"}
	}
	if why != "" {
		wait := waitToRestart(s, say+". The restart is waiting, because "+why, recheckInterval)
		switch why {
		case leaderGoesLast(s):
			// The other members restart first, and need the lock.
			return releaseLock(s, wait)
		case PathRefusal(s, s.Disk.Member):
			return wait.advise(problem.BetweenOtherVoters.Remedy())
		}
		return wait
	}
	if first := peersWithSign(s, SignClaim); len(first) > 0 {
		return waitToRestart(s, say+". Waiting for "+peerName(s, first[0])+" to restart first", recheckInterval)
	}
	if !mayRestartNow(s) && s.Cluster.voters() > 1 {
		if s.Now.Sub(s.RestartLock.Denied) < lockRetry {
			return waitToRestart(s,
				say+". The restart is waiting, because "+
					cmp.Or(s.RestartLock.Why, "another board holds the restart lock"), lockRetry)
		}
		return Action{Do: TakeRestartLock, Row: RestartAsked, Why: say + ". Requesting the restart lock",
			Target: s.Disk.Member, Members: s.Cluster.Members, Again: recheckInterval}
	}
	if s.Etcd.Leader {
		if m, ok := nextLeader(s); ok {
			return Action{Do: Transfer, Row: RestartAsked, Why: say + ". Transferring leadership to " + nameOf(s, &m),
				Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval}
		}
	}
	return Action{Do: last, Row: RestartAsked, Why: say}
}

// quorumPowersOff reports whether so many voters power off that no order of their stops keeps a quorum.
func quorumPowersOff(s State) bool {
	stay := 0
	for _, m := range s.Cluster.Members {
		off := s.Restart.PowersOff
		if p := memberPeer(s, m.ID); m.ID != s.Disk.Member {
			off = p != nil && p.PowersOff
		}
		if !m.Learner && !off {
			stay++
		}
	}
	return stay < s.Cluster.voters() && stay <= s.Cluster.voters()/2
}

// electionGrace is how long a board that is shutting down treats a missing leader as an election in progress. The
// leader may just have restarted, and two voters down at once would lose the quorum.
const electionGrace = 3 * time.Second

// quorumStaysSilent reports whether a board that is shutting down has waited long enough for a sign of its quorum. One
// missed poll or a list that has not been read yet does not show that the quorum is lost.
func quorumStaysSilent(s State) bool {
	// Both times are zero while the member receives the database or its disk hangs. No quorum depends on it then.
	return s.Etcd.Quorum != QuorumHeld && s.Now.Sub(later(s.Leaderless, s.Unanswered)) >= electionGrace ||
		!s.Cluster.known(s.Now) && lasts(s.Restart.Since, s.Now, electionGrace)
}

// restartPrefix begins every message about a requested restart.
const restartPrefix = "restart requested: "

// mentionRestart adds the pending restart to the reason of an action that takes precedence.
func mentionRestart(s State, a Action) Action {
	if !s.Restart.Since.IsZero() && !s.Restart.Etcd {
		a.Why += ". A restart is also pending"
	}
	return a
}

// waitToRestart waits, and holds after restartPatience.
func waitToRestart(s State, say string, again time.Duration) Action {
	a := Action{Do: Wait, Row: RestartAsked, Why: say, WaitsFor: []string{"cluster"}, Again: again}.
		advise(problem.AgentRestartsSoon.Remedy())
	switch {
	case s.Restart.Etcd && !s.OffTrust.IsZero():
		a = a.advise(rotationRemedy(s).Else(problem.EtcdRestartsSoon.Remedy()))
	case s.Restart.Etcd:
		a = a.advise(problem.EtcdRestartsSoon.Remedy())
	case s.Now.Sub(s.Restart.Since) >= restartPatience:
		a.Do = Hold
	}
	return a
}

// otherwiseHealthy reports whether nothing is wrong except that etcd needs a restart. etcd works in the meantime, so
// any other problem comes first. The exception is a full database in which the leader cannot make room: the rollout of
// a higher quota waits for a rotation, and thus for this restart.
func otherwiseHealthy(s State, a Action) bool {
	ordinary := a.Row == Restart || a.Row == FoundAgreed || a.Row == JoinSeated || a.Row == Resume
	staysFull := a.Row == SpaceFull && (a.Do == Hold || a.Hint.Cause == problem.DefragRetried.Code) &&
		RestartRefusal(s) == ""
	return (a.Do == Wait && ordinary || staysFull) && s.Etcd.Proc == ProcRunning && !s.Etcd.Learner &&
		s.Etcd.Quorum == QuorumHeld && s.Cluster.known(s.Now)
}

// ownsMember reports whether the local member provably belongs to this board, so that the agent may act for it.
func ownsMember(s State) bool {
	return s.Want.Cluster != "" && s.Disk.State == DiskMember && s.Disk.Hardware == MatchSame &&
		s.Disk.Signature == MatchSame && !s.duplicateConfirmed()
}

// releaseLock releases the restart lock once this board is healthy again, or must let others restart first. Only etcd
// knows whether a previous agent acquired the lock. The lock may also outlast Until, because a new leader renews all
// leases.
func releaseLock(s State, a Action) Action {
	has := s.RestartLock.Unknown || !s.RestartLock.Until.IsZero()
	well := (a.Do == Wait || a.Row == RestartAsked) && ownsMember(s) && s.Etcd.Proc == ProcRunning &&
		s.Etcd.Quorum == QuorumHeld && s.Cluster.known(s.Now) && s.Cluster.lists(s.Disk.Member)
	if has && well && s.Now.Sub(s.RestartLock.Denied) >= lockRetry {
		a.Do, a.Target, a.Members, a.Again = ReleaseRestartLock, s.Disk.Member, s.Cluster.Members, recheckInterval
	}
	return a
}

// restarting names the boards with a pending restart.
func restarting(s State) []string {
	var names []string
	if !PendingRestart(s).Since.IsZero() {
		names = append(names, s.Self.Name)
	}
	for _, p := range s.Peers {
		if p.Alive && p.Restarts {
			names = append(names, peerName(s, p))
		}
	}
	return names
}

// PendingRestart returns this board's pending restart; the zero value means none. New raft timing, new CA
// certificates and a defragmentation restart only etcd, so gossip, the local endpoint and the status stay up.
func PendingRestart(s State) RestartRequest {
	switch {
	case !s.Restart.Since.IsZero() || s.Etcd.Learner:
		// A learner is promoted first, because a pending restart would block its promotion.
		return s.Restart
	case !s.OffTrust.IsZero():
		return RestartRequest{Since: s.OffTrust, Etcd: true,
			Why: "the fleet's secret is being rotated, so etcd must reload its CA certificates"}
	case !s.Upkeep.Due.IsZero():
		return RestartRequest{Since: s.Upkeep.Due, Etcd: true,
			Why: "its database file has a lot of unused space, and will be defragmented at startup"}
	case s.TimingDiffers.IsZero() || s.Cluster.voters() < 2:
		// A single voter sends no heartbeats.
		return s.Restart
	}
	return RestartRequest{Since: s.TimingDiffers, Etcd: true,
		Why: fmt.Sprintf("the fleet's heartbeat interval is now %v, but this member still uses %v", s.RaftTiming.Heartbeat(),
			s.TimingInputs.Runs.Heartbeat())}
}

// backSoon is how long a board that is shutting down waits for an absent member, which may only be restarting.
const backSoon = 30 * time.Second

// restartNotice is how long a leader waits to hear of other pending restarts, because an upgrade reaches all boards in
// the same second. A learner waits as long for the leader to hear of its own.
const restartNotice = 3 * time.Second

// awaitedNotice replaces the leader's restartNotice for an awaited restart: two rounds of gossip, for callers that ask
// all boards in parallel. A leader that goes too early costs one more hand-over; the lock keeps the quorum.
const awaitedNotice = 400 * time.Millisecond

// RestartRefusal returns why a running voter may not restart now, or "". Every other member must be healthy, because
// two members down at once can lose the quorum, and a quorum of them must reach each other.
func RestartRefusal(s State) string {
	switch {
	case s.Etcd.Quorum != QuorumHeld || !s.Cluster.known(s.Now):
		return "no quorum is reachable, so Muster cannot check that it is safe to restart etcd on this board"
	case !s.Cluster.lists(s.Disk.Member):
		return "this board is not in the cluster's member list"
	}
	return cmp.Or(strings.Join(restartBlockers(s), ", "), PathRefusal(s, s.Disk.Member), leaderGoesLast(s))
}

// leaderGoesLast returns why the leader, which restarts last, still waits; or "".
func leaderGoesLast(s State) string {
	if !s.Etcd.Leader || s.Restart.Down {
		return ""
	}
	var before []string
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); m.ID != s.Disk.Member && p != nil && p.Alive && p.Restarts {
			before = append(before, p.Name)
		}
	}
	notice := restartNotice
	if s.Restart.Awaited {
		notice = awaitedNotice
	}
	switch {
	case len(before) > 0:
		return fmt.Sprintf("this board is the leader and restarts after %s", someOf(before))
	case s.Cluster.voters() > 1 && s.Now.Sub(s.Restart.Since) < notice:
		return "this board is the leader, and first checks for a moment whether other voters are about to restart too"
	}
	return ""
}
