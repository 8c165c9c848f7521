package bootstrap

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
	Left  Standing = "left" // off, after it left the fleet on request
)

// StandingOf derives a board's standing from its gossip metadata. A row that is neither broken nor listed here counts
// as busy.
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

// Healthy reports whether clients can use this board's member.
func Healthy(s State) bool {
	return s.Etcd.Proc == ProcRunning && s.Etcd.Quorum == QuorumHeld && !s.Etcd.Learner && !s.Disk.Hangs &&
		!s.copies(s.Disk.Member)
}
