package bootstrap

// Standing is how a board is doing, at a glance.
type Standing string

// The standings, the gravest first.
const (
	Gone  Standing = "gone"  // nobody hears it
	Wrong Standing = "wrong" // it needs a person, or another board
	Busy  Standing = "busy"  // it is on its way, and gets there by itself
	Well  Standing = "well"
)

// StandingOf judges a board by what it shows. A row that it does not name is busy.
func StandingOf(p Peer) Standing {
	if !p.Alive {
		return Gone
	}
	switch p.State {
	case NoProfile, NoAddress, NoDisk, FoundTooMany, StaleData, Clone, Twin, Damaged, DiskOlder, Forked, DiskFull,
		DiskReadOnly, LostQuorum, TwoClusters, NewerVersion, EtcdVersion:
		return Wrong
	case FoundAgreed, Restart, Resume, JoinSeated, SeatAdd, SeatPromote, SeatStalled, SeatReplace, SeatSurplus,
		SeatBetter, Reflashed:
		// The steward's board shows what it does for others.
		if p.Role == "voter" && p.Healthy {
			return Well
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
