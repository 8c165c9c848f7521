package bootstrap

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
)

// RestartWish is the wish that the agent of this board ends in order and is
// restarted. The zero value means that nobody asked.
type RestartWish struct {
	Since time.Time `json:"Since"`
	Why   string    `json:"Why"`  // what asked for it, as part of a sentence
	Down  bool      `json:"Down"` // the board goes down within seconds, whatever comes
	Etcd  bool      `json:"Etcd"` // the etcd child alone; it can wait for ever
}

// Turn is the lock under which one voter at a time goes down: a lease in etcd
// that only one board can have been granted.
type Turn struct {
	Until   time.Time `json:"Until"`   // it may have expired by then; zero: this board does not have it
	Unknown bool      `json:"Unknown"` // whether it does is not known: an agent before this one may have taken it
	Denied  time.Time `json:"Denied"`  // when this board last asked in vain
	Why     string    `json:"Why"`     // why it did, if not because another board has it
}

// restartPatience is how long an agent that was asked to restart waits for its
// turn before it says that this needs a person: all boards of a large fleet in
// turn take a few minutes.
const restartPatience = 30 * time.Minute

// lockRetry is how long a board that was denied the turn waits before it asks again.
const lockRetry = 2 * time.Second

// What etcd may say to a board that asks for the turn.
var (
	// ErrTurnTaken: another board has it.
	ErrTurnTaken = errors.New("another board has its turn")
	// ErrNoTurns: etcd grants no lock before somebody has mended it.
	ErrNoTurns = errors.New("etcd cannot grant the restart lock")
)

// After is the turn once etcd has answered a board that asked for it, or that gave it back; any other verb changes
// nothing. until is when it may expire, if it was granted.
func (t Turn) After(do Verb, now, until time.Time, err error) Turn {
	switch {
	case do != TakeTurn && do != ReleaseTurn:
	case errors.Is(err, ErrTurnTaken):
		t.Denied, t.Why = now, ""
	case errors.Is(err, ErrNoTurns):
		t.Denied, t.Why = now, err.Error()
	case err != nil:
		t.Unknown = true // etcd alone knows
	case do == TakeTurn:
		t = Turn{Until: until}
	default:
		t = Turn{}
	}
	return t
}

// held reports whether no other board can have the turn.
func (t Turn) held(now time.Time) bool { return now.Before(t.Until) }

// withRestart puts an agent that was asked to restart into its turn, where the
// decision has nothing to do meanwhile. What does not vote goes at once.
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
		last, say = RestartEtcd, "etcd on this board has to restart: "+s.Restart.Why
	}
	switch {
	case s.Etcd.Proc == ProcStarting && !s.Restart.Down:
		return mentionRestart(s, a)
	case s.Etcd.Proc == ProcRunning && s.Etcd.Learner && !s.Restart.Down && s.Now.Sub(s.Restart.Since) < restartNotice:
		return waitToRestart(s,
			say+"; it waits a moment, so that the leader does not promote it just before the restart", recheckInterval)
	case s.Etcd.Proc != ProcRunning || s.Etcd.Learner:
		return Action{Do: RestartAgent, Row: RestartAsked, Why: say}
	case !able && !s.Restart.Down:
		// What is wrong with it is what its owner has to see first.
		return mentionRestart(s, a)
	}
	why := RestartRefusal(s)
	between := !s.Leaderless.IsZero() && s.Now.Sub(s.Leaderless) < electionGrace
	if s.Restart.Down && (!able || s.Etcd.Quorum != QuorumHeld && !between || !s.Cluster.known(s.Now)) {
		// Nothing can be saved by waiting, nor asked for.
		return Action{Do: RestartAgent, Row: RestartAsked, Why: say}
	}
	if why != "" {
		wait := waitToRestart(s, say+"; it waits, because "+why, recheckInterval)
		if why == leaderGoesLast(s) {
			// They need the turn.
			return releaseLock(s, wait)
		}
		return wait
	}
	if !s.Turn.held(s.Now) && s.Cluster.voters() > 1 {
		if s.Now.Sub(s.Turn.Denied) < lockRetry {
			return waitToRestart(s, say+"; "+cmp.Or(s.Turn.Why, "another board has its turn"), lockRetry)
		}
		return Action{Do: TakeTurn, Row: RestartAsked, Why: say + "; it asks for its turn", Target: s.Disk.Member,
			Members: s.Cluster.Members, Again: recheckInterval}
	}
	if s.Etcd.Leader {
		if m, ok := successor(s); ok {
			return Action{Do: Transfer, Row: RestartAsked, Why: say + "; leadership goes to " + nameOf(s, &m),
				Target: m.ID, Members: s.Cluster.Members, Again: recheckInterval}
		}
	}
	return Action{Do: last, Row: RestartAsked, Why: say}
}

// electionGrace is how long a board that is being stopped takes a missing leader for an election: the one that led may
// have gone down in its turn just now, and two at once would end the quorum.
const electionGrace = 3 * time.Second

// restartPrefix begins what an owner reads.
const restartPrefix = "restart requested: "

// mentionRestart adds the wish to an action that comes first.
func mentionRestart(s State, a Action) Action {
	if !s.Restart.Since.IsZero() && !s.Restart.Etcd {
		a.Why += "; a restart was also requested"
	}
	return a
}

// waitToRestart waits, and after long says that this needs a person.
func waitToRestart(s State, say string, again time.Duration) Action {
	a := Action{Do: Wait, Row: RestartAsked, Why: say, WaitsFor: []string{"cluster"}, Again: again,
		Hint: "it continues automatically; `agent service restart --now` does not wait"}
	switch {
	case s.Restart.Etcd:
		a.Hint = "it continues automatically; until then the cluster works as it is"
	case s.Now.Sub(s.Restart.Since) >= restartPatience:
		a.Do = Hold
	}
	return a
}

// otherwiseHealthy reports whether the wrong pace is all that is amiss. etcd works at either pace, so
// anything else comes first.
func otherwiseHealthy(s State, a Action) bool {
	ordinary := a.Row == Restart || a.Row == FoundAgreed || a.Row == JoinSeated || a.Row == Resume
	return a.Do == Wait && ordinary && s.Etcd.Proc == ProcRunning && !s.Etcd.Learner && s.Etcd.Quorum == QuorumHeld &&
		s.Cluster.known(s.Now)
}

// ownsMember reports whether what runs here is this board's own, and may speak for it.
func ownsMember(s State) bool {
	return s.Want.Cluster != "" && s.Disk.State == DiskMember && s.Disk.Hardware == MatchSame &&
		s.Disk.Signature == MatchSame && !s.twinConfirmed()
}

// releaseLock releases the turn once this board is healthy again or must let others go first.
// Whether a previous agent took it only etcd knows.
func releaseLock(s State, a Action) Action {
	has := s.Turn.Unknown || s.Turn.held(s.Now)
	well := (a.Do == Wait || a.Row == RestartAsked) && ownsMember(s) && s.Etcd.Proc == ProcRunning &&
		s.Etcd.Quorum == QuorumHeld && s.Cluster.known(s.Now) && s.Cluster.lists(s.Disk.Member)
	if has && well && s.Now.Sub(s.Turn.Denied) >= lockRetry {
		a.Do, a.Target, a.Members, a.Again = ReleaseTurn, s.Disk.Member, s.Cluster.Members, recheckInterval
	}
	return a
}

// successor is the healthy voter that leadership goes to.
func successor(s State) (Member, bool) {
	for _, m := range s.Cluster.Members {
		p := memberPeer(s, m.ID)
		if !m.Learner && m.ID != s.Disk.Member && p != nil && p.Alive && p.Healthy &&
			(s.Etcd.Progress == nil || progress(s, m.ID).Active) {
			return m, true
		}
	}
	return Member{}, false
}

// restarting names the boards that wait for their turn to restart.
func restarting(s State) []string {
	var names []string
	if !PendingRestart(s).Since.IsZero() {
		names = append(names, s.Self.Name)
	}
	for _, p := range s.Peers {
		if p.Alive && p.Restarts {
			names = append(names, called(s, p))
		}
	}
	return names
}

// PendingRestart is what this board is to restart for; the zero value is nothing. Its own
// etcd alone is restarted when it runs at another pace than the fleet's: gossip,
// the local endpoint and the status stay.
func PendingRestart(s State) RestartWish {
	switch {
	case !s.Restart.Since.IsZero() || s.Etcd.Learner:
		// A learner is promoted first; boards with a restart pending are not promoted.
		return s.Restart
	case !s.OffTrust.IsZero():
		return RestartWish{Since: s.OffTrust, Etcd: true,
			Why: "the secret of the fleet is being changed, and etcd has to load its CA certificates again"}
	case s.OffPace.IsZero() || s.Cluster.voters() < 2:
		// A single voter has nobody to hear its heartbeat.
		return s.Restart
	}
	return RestartWish{Since: s.OffPace, Etcd: true,
		Why: fmt.Sprintf("the fleet's heartbeat is now %v, and this etcd still uses %v", s.Pace.Heartbeat(),
			s.Pacing.Runs.Heartbeat())}
}

// backSoon is how long a member may be away for a board that goes down to wait for
// it: it may be in its turn.
const backSoon = 30 * time.Second

// restartNotice is how long a leader waits for the wishes of others to be heard of: an
// upgrade reaches all boards in the same second. A learner waits as long for its own.
const restartNotice = 3 * time.Second

// RestartRefusal says why a voter that runs may not go down for a moment, or "".
// Every other member must be well: if two are down at once the cluster is.
func RestartRefusal(s State) string {
	switch {
	case s.Etcd.Quorum != QuorumHeld || !s.Cluster.known(s.Now):
		return "no quorum answers: whether the cluster can do without this board is not known"
	case !s.Cluster.lists(s.Disk.Member):
		return "the quorum does not list this board's member"
	}
	var reasons []string
	for i, m := range s.Cluster.Members {
		if m.ID == s.Disk.Member {
			continue
		}
		p := memberPeer(s, m.ID)
		switch {
		case s.Restart.Down && (m.Learner || p != nil && !p.Alive && s.Now.Sub(p.Since) > backSoon):
		case m.Learner:
			reasons = append(reasons, nameOf(s, &s.Cluster.Members[i])+" is still a learner")
		case p == nil || !p.Alive || !p.Healthy:
			reasons = append(reasons, nameOf(s, &s.Cluster.Members[i])+" is not healthy")
		}
	}
	return cmp.Or(strings.Join(reasons, ", "), leaderGoesLast(s))
}

// leaderGoesLast says for whom a leader waits, which goes last, or "".
func leaderGoesLast(s State) string {
	if !s.Etcd.Leader || s.Restart.Down {
		return ""
	}
	var before []string
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); m.ID != s.Disk.Member && p != nil && p.Restarts {
			before = append(before, p.Name)
		}
	}
	switch {
	case len(before) > 0:
		return fmt.Sprintf("it leads, and goes after %s", someOf(before))
	case s.Cluster.voters() > 1 && s.Now.Sub(s.Restart.Since) < restartNotice:
		return "it leads, and lets the others go first"
	}
	return ""
}
