package bootstrap

import (
	"maps"
	"slices"
	"time"

	"muster/internal/problem"
)

// Stray is a member whose gossip metadata shows another peer URL than the local member list. The zero value means none.
// Lists can differ between members: a rewritten database keeps its URLs until the next member update, and even a
// linearizable read returns the answering member's own list (etcd v3.7.5 server/etcdserver/api/v3rpc/member.go).
type Stray struct {
	Member string    `json:"Member"`
	Since  time.Time `json:"Since"`
}

// Asks is the highest `voters` in any living board's profile, and since when it has had that value. The zero value
// means unknown.
type Asks struct {
	Most  int       `json:"Most"`
	Since time.Time `json:"Since"`
}

// State is the present observation plus the timers and counters that Fold carries between observations. A "since when"
// field is zero while its condition is false.
type State struct {
	Observation
	hashed hashedPlan

	// Since when this board has gossiped at its present address, under its present ID and with its present secret.
	Here time.Time `json:"Here"`
	// Since when the set of living peers has been unchanged.
	Settled time.Time `json:"Settled"`
	// Since when the running etcd has had no leader.
	Leaderless time.Time `json:"Leaderless"`
	// Since when the running etcd, once ready, has been unresponsive.
	Unanswered time.Time `json:"Unanswered"`
	// How often etcd was killed as unresponsive since it last answered.
	Wedged int `json:"Wedged"`
	// Since when the running etcd has reported the CORRUPT alarm.
	Alarmed time.Time `json:"Alarmed,omitzero"`
	// Since when the healthy member has reported that access control is pending, and that its records are lagging.
	AccessPendingSince time.Time `json:"AccessPendingSince,omitzero"`
	AccessLaggingSince time.Time `json:"AccessLaggingSince,omitzero"`
	// Since when a twin has been alive at the present Shadow address.
	Shadowed time.Time `json:"Shadowed"`
	// When a twin (Shadow) last disappeared; zero: never.
	Parted time.Time `json:"Parted"`
	// Since when a healthy member of another cluster has been visible.
	Rivaled time.Time `json:"Rivaled"`
	// Since when this board has been asking witnesses about a rollback.
	Inquiring time.Time `json:"Inquiring"`

	Stray Stray `json:"Stray"`

	// The ID on disk, which only weak fingerprints support, was seen alive elsewhere.
	Copied bool `json:"Copied"`

	// The fleet's raft timing as this board knows it; zero: unknown.
	RaftTiming RaftTiming `json:"Pace"`
	// On the leader: since when the members have needed a slower timing.
	TooFast time.Time `json:"TooFast"`
	// On the leader: since when a faster timing would have suited all members.
	TooSlow time.Time `json:"TooSlow"`
	// Since when the running etcd has used a timing other than RaftTiming.
	TimingDiffers time.Time `json:"OffPace"`

	// Since when the running etcd has trusted other CAs than the epoch requires.
	OffTrust time.Time `json:"OffTrust"`
	// Since when a rotation has been waiting for Laggards.
	Lagging time.Time `json:"Lagging"`
	// Since when this board has used the next secret while still accepting the old one.
	Speaking time.Time `json:"Speaking"`

	Strain     Strain     `json:"Strain,omitzero"`
	Peak       PeakNeed   `json:"Peak,omitzero"`
	Starvation Starvation `json:"Starvation,omitzero"`

	Upkeep Upkeep `json:"Upkeep,omitzero"`
	// Since when this board has claimed the next restart, because NOSPACE leaves no restart lock.
	Claimed time.Time `json:"Claimed,omitzero"`

	// When this board last stopped its etcd for a rolling restart; zero: never.
	Restarted time.Time `json:"Restarted,omitzero"`

	// The row of the last decision.
	Row Row `json:"Row"`
	// When Row last changed.
	Since time.Time `json:"Since"`
	// The row under which the running etcd was started.
	StartedAs Row `json:"StartedAs"`
	// When this board last proposed; zero: never.
	Proposed time.Time `json:"Proposed"`
	// The number of proposals since the set of living peers last changed.
	Proposals int `json:"Proposals"`
	// Since when this board's founding promise has been to the present ballot of another board.
	Bound time.Time `json:"Bound"`

	// By port of a living board: since when it has been unreachable.
	Shut map[Port]time.Time `json:"Shut"`
	// By member ID: since when this board's member has not reached that voter, whether gossip shows its board or not.
	Unreaching map[string]time.Time `json:"Unreaching,omitempty"`
	// By two member IDs with a space between them: until when their path counts as blocked without a new report.
	Severed map[string]time.Time `json:"Severed,omitempty"`
	// By board ID: when it last showed a lossy link, within lossRemembered.
	Lossy map[string]time.Time `json:"Lossy,omitempty"`
	// On a leader with a lossy link: since when another voter has shown a sound one.
	BetterLink time.Time `json:"BetterLink,omitzero"`

	Asks Asks `json:"Asks"`
	// Since when the profiles of living boards have differed.
	ProfilesDiffer time.Time `json:"Apart"`

	// By board ID: when two boards last showed it.
	Twins map[string]time.Time `json:"Twins"`
	// Address conflicts, by address.
	Clashes map[string]Clash `json:"Clashes"`
	// By member ID: the missing voters that leaders report, including this board when it led.
	Heard map[string]Absence `json:"Heard"`

	// By member ID: the reports of members that lag, including this board's.
	CatchingUp map[string]CatchingUp `json:"CatchingUp,omitempty"`

	// The fields from here to Moves serve membership changes. They start empty with each agent: a board counts as
	// unseen only for as long as some agent has been watching.

	// By member ID: since when neither gossip nor raft has shown the member.
	Unseen map[string]time.Time `json:"Unseen"`
	// By member ID: since when raft has not heard the voter, whatever gossip shows.
	Silent map[string]time.Time `json:"Silent"`
	// When this board last transferred leadership to a board that may see more of the fleet; zero: never.
	Handed time.Time `json:"Handed"`
	// When this board last asked a follower to lead because of its slow or lossy link.
	SteppedDown time.Time `json:"SteppedDown,omitzero"`
	Learning    Learning  `json:"Learning"`
	// Tracked by every voter.
	Outdone Outdone `json:"Outdone"`
	// By board ID: its failures to take a seat.
	Tried map[string]Try `json:"Tried"`
	// Boards that came or went within churnWindow.
	Moves []Move `json:"Moves"`

	// By board ID: the dropouts that this board has seen.
	Dropouts map[string]Dropouts `json:"Dropouts,omitempty"`
	// The IDs of the boards that flap, which may include this one.
	Flapping []string `json:"Flapping,omitempty"`

	Reversion Reversion `json:"Reversion,omitzero"`

	// The most severe first.
	Warnings []problem.Problem `json:"Warnings"`
	Sharing  Sharing           `json:"Sharing,omitzero"`
}

// Learning is the progress of the present learner.
type Learning struct {
	Member string    `json:"Member"`
	Match  uint64    `json:"Match"`
	Since  time.Time `json:"Since"`          // when it last made progress
	Heard  time.Time `json:"Heard,omitzero"` // when it last answered the leader
	// Snapshot and Report are raft's view and the learner's own at the last look.
	Snapshot bool    `json:"Snapshot,omitempty"`
	Report   CatchUp `json:"Report,omitzero"`
	Copies   int     `json:"Copies,omitempty"` // copies of the database that have ended, whole or not
}

// Outdone is a voter that an available standby would replace with a clear gain, and since when. The zero value means
// none.
type Outdone struct {
	Member string    `json:"Member"`
	ByWord bool      `json:"ByWord"` // the profile or the memory is the reason; else the disks are
	Since  time.Time `json:"Since"`
}

// Try counts a board's failures to take a seat.
type Try struct {
	Member string    `json:"Member"` // the member ID of the last attempt
	At     time.Time `json:"At"`     // when the last attempt failed
	Times  int       `json:"Times"`
}

// Move is a board that came or went.
type Move struct {
	Board string    `json:"Board"`
	At    time.Time `json:"At"`
}

// Clash is an address conflict: gossip shows several living boards at one address.
type Clash struct {
	Boards []string  `json:"Boards"` // as claimant names them, without this board
	First  time.Time `json:"First"`
	Last   time.Time `json:"Last"`
}

// Fold merges a new observation into the state and updates the timers. It is pure; facts.Now is its clock.
func Fold(prev State, facts Observation) State {
	next := prev
	next.Observation = facts
	if facts.Plan != nil {
		next.hashed = hashedPlan{facts.Plan, clusterID(facts.Plan)}
	}
	if prev.Settled.IsZero() || !slices.Equal(living(prev.Peers), living(facts.Peers)) {
		next.Settled, next.Proposals = facts.Now, 0
	}
	secret := prev.Secret.Epoch.Secret
	if facts.Self.PeerURL != prev.Self.PeerURL || secret != "" && secret != facts.Secret.Epoch.Secret {
		next.Here = time.Time{}
	}
	next.Here = since(next.Here, facts.Now, facts.Self.PeerURL != "")
	if facts.Founding.Promised != prev.Founding.Promised {
		next.Bound = time.Time{}
	}
	next.Bound = since(next.Bound, facts.Now, facts.Founding.Promised != "" && !facts.Founding.Own)
	next.Leaderless = since(prev.Leaderless, facts.Now, facts.Etcd.Proc == ProcRunning &&
		facts.Etcd.Quorum == QuorumLost)
	// An etcd that is not ready yet reports QuorumLost, so it does not count as unresponsive.
	next.Unanswered = since(prev.Unanswered, facts.Now, facts.Etcd.Proc == ProcRunning &&
		facts.Etcd.Quorum == QuorumUnknown)
	if facts.Etcd.Quorum == QuorumHeld {
		next.Wedged = 0
	}
	if prev.Shadow != "" && facts.Shadow == "" {
		next.Parted = facts.Now
	}
	if facts.Shadow != prev.Shadow {
		next.Shadowed = time.Time{}
	}
	next.Shadowed = since(next.Shadowed, facts.Now, facts.Shadow != "")
	next = next.resolveWeakIdentity(prev)
	if next.usesHardwareID() != prev.usesHardwareID() {
		// Under its new ID the board has seen no peer yet, not even the original of its card.
		next.Here = since(time.Time{}, facts.Now, facts.Self.PeerURL != "")
	}
	next.Inquiring = since(prev.Inquiring, facts.Now, next.mayBeOutdated())
	next.Alarmed = since(prev.Alarmed, facts.Now, hasCorruptAlarm(facts.Etcd))
	next.Rivaled = since(prev.Rivaled, facts.Now, otherClusterPeer(next) != nil)
	if facts.Etcd.Proc == ProcStopped {
		next.StartedAs = ""
	}
	next = next.watchCatchUp(prev)
	next = next.watchDuplicateIDs(prev).watchProfiles(prev).watchAbsences(prev).watchMembers(prev)
	next = next.watchDropouts(prev).watchNeed(prev).watchPlacement(prev)
	next = next.watchTiming(prev).watchStray(prev).watchPorts(prev).watchVoterPaths(prev).watchSevered(prev)
	next = next.watchAddresses(prev).watchSecrets(prev).watchLinks(prev)
	next = next.watchSpace(prev).watchClaim().watchAccess()
	next = next.watchStrain().watchStarvation(prev).watchReversion()
	next.Warnings = warnings(next)
	next.Sharing = foldSharing(next)
	return next
}

// Note records a decision about to be carried out.
func (s State) Note(a Action) State {
	if a.Row != s.Row {
		s.Row, s.Since = a.Row, s.Now
	}
	s.Upkeep = s.Upkeep.note(a, s.Now)
	switch a.Do {
	case Propose:
		s.Proposed = s.Now
		s.Proposals++
	case Start:
		s.StartedAs = a.Row
	case RestartEtcd:
		s.Restarted = s.Now
	case StepDown:
		s.SteppedDown = s.Now
	case Transfer:
		if a.Row == LeaderLossy && s.Now.Sub(s.SteppedDown) >= stepDownInterval {
			s.SteppedDown = s.Now
		}
		if a.Row == SeatReplace && !s.handingOver() {
			s.Handed = s.Now
		}
	case Stop:
		if wedged(s) {
			s.Wedged, s.Unanswered = s.Wedged+1, s.Now
		}
	case Promote:
		// The board took its seat, so forget its earlier failures.
		s.Tried = maps.Clone(s.Tried)
		delete(s.Tried, boardOf(s, a.Target))
	case Remove:
		if a.Board != "" {
			s.Tried = maps.Clone(s.Tried)
			if s.Tried == nil {
				s.Tried = map[string]Try{}
			}
			t := s.Tried[a.Board]
			if t.Member != a.Target {
				t.Times++
			}
			t.Member, t.At = a.Target, s.Now
			s.Tried[a.Board] = t
		}
	}
	if a.Row == Restart && (s.StartedAs == Moved || s.StartedAs == MovedAll) {
		// The quorum lists the new address, so the move is complete.
		s.StartedAs = Restart
	}
	return s
}
