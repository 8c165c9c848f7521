package bootstrap

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Role returns this board's role in the cluster: voter, learner, standby or none. A member whose etcd is not running
// does not count as a voter.
func Role(s State) string {
	switch {
	case s.Row == Removed, s.Row == Clone, s.Row == StaleData, s.Disk.Intent.Do == IntentYield:
		return "none"
	case s.Etcd.Proc == ProcRunning && learns(s):
		return "learner"
	case s.Etcd.Proc == ProcRunning:
		return "voter"
	case !s.Disk.Watched && s.Disk.State == DiskEmpty:
		// The board is about to begin a new life, so a seat offered to the present life would be wasted.
		return "none"
	case s.Row == JoinStandby, s.Row == PlanKnowsMeNot, s.Row == Reflashed, s.Row == JoinSeated:
		return "standby"
	}
	return "none"
}

// Standing is a one-word summary of a board's health.
type Standing string

// The standings, the most severe first.
const (
	Gone  Standing = "gone"  // not seen in gossip
	Wrong Standing = "wrong" // needs a person, or another board
	Busy  Standing = "busy"  // in a transition that completes by itself
	Well  Standing = "well"
	Left  Standing = "left" // off, after it left the fleet by order
)

// StandingOf derives a board's standing from its badge. A row that is neither broken nor listed here counts as busy.
func StandingOf(p Peer) Standing {
	if !p.Alive && p.Left {
		return Left
	}
	if !p.Alive {
		return Gone
	}
	if p.State.broken() {
		return Wrong
	}
	switch p.State {
	case FoundAgreed, Restart, Resume, JoinSeated, SeatAdd, SeatPromote, SeatStalled, SeatReplace, SeatSurplus,
		SeatBetter, SeatFlapping, Reflashed:
		// The leader shows the row of the change that it makes for another board.
		if p.Role == "voter" && p.Healthy {
			return Well
		}
	case SpaceTight, SpaceLoose, LeaderCongested, LeaderLossy:
		if p.Healthy {
			return Well
		}
	case SpaceFull:
		if p.Space&SignFilled != 0 {
			return Wrong
		}
	case JoinStandby, PlanKnowsMeNot, FoundNever:
		return Well
	case Leave:
		if p.Role != "voter" {
			return Well // it has left
		}
	}
	return Busy
}

// Outlook is the forecast: how many more voters may fail, and what the fleet will do next. Every board computes it from
// its own view, so the owner can ask any board.
type Outlook struct {
	Margin Margin
	Next   []Step // the soonest first; steps without a time come last
}

// Forecast returns the fault tolerance and the next steps as this board sees them.
func Forecast(s State) Outlook { return Outlook{Assess(s, RollCall{}).Margin, next(s)} }

// Margin is the cluster's remaining fault tolerance. The zero value means unknown.
type Margin struct {
	Voters  int      // the number of voters; 0: no member list is known
	Spare   int      // how many voters may still fail; below 0: how many a quorum lacks
	Down    []string // names of the voters that are down
	Wiped   []string // those of Down whose boards are on without their data
	Unsure  []string // names of the voters whose state is unknown; Spare counts them as down
	Stopped string   // why writes fail for a reason other than too few voters; else ""
	// CriticalZones are those whose loss would stop writes, as [ZoneName] names them; nil: no zones, or unknown.
	CriticalZones []string

	stop Cause // the cause behind Stopped
	// apart says that the voters which this board does not see could be a quorum. They may be off, or work elsewhere.
	apart bool
}

// stoppedBy records that writes fail for CauseAlarm or CauseLeader.
func (m *Margin) stoppedBy(c Cause) {
	m.stop, m.Stopped = c, "the online voters have no leader"
	if c == CauseAlarm {
		m.Stopped = "the cluster refuses all writes"
	}
}

// MayFail returns how many more voters may fail before writes stop.
func (m Margin) MayFail() (n int, known bool) {
	switch {
	case m.Voters == 0 || m.Stopped == "" && m.Spare < 0 && m.Spare+len(m.Unsure) >= 0:
		return 0, false
	case m.Stopped != "":
		return 0, true
	}
	return max(m.Spare, 0), true
}

// Halted reports whether the cluster is known to take no writes from this board.
func (m Margin) Halted() bool {
	_, known := m.MayFail()
	return known && (m.Stopped != "" || m.Spare < 0)
}

// QuorumAnswers reports whether a quorum of this board's cluster has answered a read recently.
func QuorumAnswers(s State) bool {
	return s.Cluster.known(s.Now) && (s.Plan == nil || s.Cluster.ID == clusterID(s.Plan))
}

// TakesWrites reports whether the cluster accepts writes now. A yes is known only if a quorum has answered recently.
func TakesWrites(s State) (yes, known bool) {
	stopped := Assess(s, RollCall{}).Margin.Halted()
	return !stopped, stopped || s.Cluster.known(s.Now) && s.Cluster.AsOf.After(s.Leaderless)
}

// String returns the short text that every output uses for the margin.
func (m Margin) String() string {
	switch _, known := m.MayFail(); {
	case m.Voters == 0:
		return "fault tolerance unknown"
	case !known:
		return "fault tolerance unknown: this board has no information about " + someOf(m.Unsure)
	case m.Stopped != "":
		return "writes have stopped" + m.where() + ": " + m.Stopped
	case m.Spare < 0:
		return "writes have stopped" + m.where() + ": " + m.needs()
	case m.Voters == 1:
		return "cannot tolerate the loss of its only voter"
	case m.Spare == 0:
		return "cannot tolerate the loss of another voter"
	}
	return "tolerates the loss of " + count(m.Spare, "voter") + m.zoneClause()
}

// where limits a statement about stopped writes to this board, unless it is known to hold for all.
func (m Margin) where() string {
	if m.apart {
		return onThisBoard
	}
	return ""
}

// needs says how many of which voters must return.
func (m Margin) needs() string {
	off := m.mayReturn()
	switch {
	case len(off) < -m.Spare:
		return "the data was lost on " + someOf(m.Wiped)
	case len(off) == -m.Spare:
		return someOf(off) + " must come back"
	}
	if m.Spare == -1 {
		return strings.Join(off, " or ") + " must come back"
	}
	return fmt.Sprintf("%d of these voters must come back: %s", -m.Spare, strings.Join(off, ", "))
}

// mayReturn names the voters that do not work now and still have their data.
func (m Margin) mayReturn() []string {
	off := slices.DeleteFunc(slices.Concat(m.Down, m.Unsure),
		func(name string) bool { return slices.Contains(m.Wiped, name) })
	slices.Sort(off)
	return off
}

// Step is a change that the fleet will make by itself.
type Step struct {
	What string    // a sentence without its full stop
	At   time.Time // when; zero: as soon as the condition in What is met
}

func next(s State) []Step {
	if !s.Cluster.known(s.Now) || s.Warns("alarm/corrupt") { // no seat changes under that alarm
		return nil
	}
	steps := seatsToMove(s)
	slices.SortStableFunc(steps, func(a, b Step) int { return a.At.Compare(b.At) })
	if l := learner(s); l != nil {
		steps = append(steps, Step{What: nameOf(s, l) + " will become a voter once it has caught up"})
	} else if low, _ := voterBounds(s); s.Cluster.voters() < low {
		if to := seatCandidates(s); to != "" {
			steps = append(steps, Step{What: to + " will be added as a voter"})
		}
	} else if m, to, byWord := outdone(s); m != nil && s.Cluster.voters() >= minVoters && len(steps) == 0 {
		reason := "if its disk stays much faster for a day"
		if byWord {
			reason = "because the profile prefers it"
		}
		if spreads(s, to, m) {
			reason = forSpread
		}
		if outgrown(s, m) {
			reason = forMemory
		}
		steps = append(steps, Step{
			What: fmt.Sprintf("%s will take over as a voter from %s, %s", called(s, to), nameOf(s, m), reason)})
	}
	if names := restarting(s); len(names) == 1 {
		steps = append(steps, Step{What: "the agent or etcd on " + names[0] + " will restart as soon as it is safe"})
	} else if len(names) > 1 {
		steps = append(steps, Step{What: "the agents or etcd members on " + someOf(names) + " will restart one at a time"})
	}
	return steps
}

// seatsToMove forecasts the replacement of missing voters, if a standby could take their seats.
func seatsToMove(s State) []Step {
	after, to := replaceAfter(s), seatCandidates(s)
	if after <= 0 || to == "" || profileForbidsReplacement(s) != "" {
		return nil
	}
	var steps []Step
	for i, m := range s.Cluster.Members {
		missed := Absence{Unseen: s.Unseen[m.ID], Silent: s.Silent[m.ID]}
		if s.Unseen == nil {
			missed = s.Heard[m.ID]
		}
		var at time.Time
		if !missed.Silent.IsZero() {
			at = missed.Silent.Add(silentFactor * after)
		}
		if unseen := missed.Unseen.Add(after); !missed.Unseen.IsZero() && (at.IsZero() || unseen.Before(at)) {
			at = unseen
		}
		if m.Learner || at.IsZero() {
			continue
		}
		name := nameOf(s, &s.Cluster.Members[i])
		steps = append(steps, Step{fmt.Sprintf("%s will replace %s as a voter, unless %[2]s comes back", to, name), at})
	}
	return steps
}

// seatCandidates names the standby that would get a seat, or returns "". Among several, only the leader can name one,
// because only the leader remembers which boards failed to take a seat.
func seatCandidates(s State) string {
	var boards []string
	if Role(s) == "standby" && !tooSmall(s, ownPeer(s)) {
		boards = append(boards, s.Self.ID)
	}
	for _, p := range standbys(s) {
		boards = append(boards, p.ID)
	}
	switch {
	case len(boards) == 0 || downgrading(s):
		return ""
	case len(boards) == 1 || s.isLeader():
		return BoardNames(s)[boards[0]]
	}
	return "a standby"
}

// Healthy reports whether clients can use this board's member.
func Healthy(s State) bool {
	return s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld && !s.Etcd.Learner && !s.Disk.Hangs &&
		!s.copies(s.Disk.Member)
}
