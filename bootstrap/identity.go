package bootstrap

import "time"

// lookAround is how long a board looks for others before what rests on having seen them all is
// judged: gossip finds living boards within a second or two.
const lookAround = 5 * time.Second

// recognise decides whose an identity is for which only weak fingerprints speak: this
// board's own, unless another living board shows the same ID. The answer takes the place
// of MatchLikely as soon as there was time to look.
func (s State) recognise(prev State) State {
	if s.Disk.Copy && s.Disk.Hardware != MatchUnknown {
		s.Disk.Hardware = MatchOther
	}
	if s.Disk.Hardware != MatchLikely {
		s.Copied = false
		return s
	}
	s.Copied = prev.Copied || lasts(s.Shadowed, s.Now, lent) || namesake(s) != nil
	switch {
	case s.Copied:
		s.Disk.Hardware = MatchOther
	case s.unheard():
	case s.Shadow == "" && !s.Here.IsZero() && s.Now.Sub(s.Here) >= s.looksForOriginal():
		s.Disk.Hardware = MatchSame
	}
	return s
}

// firstChange is how long a member looks for its original the first time that its weak fingerprints change. Boards that
// get power together boot within seconds of each other, and an original that comes in time keeps its member.
const firstChange = 10 * time.Second

// looksForOriginal is short where fingerprints have changed before: such a board draws an address at each boot.
func (s State) looksForOriginal() time.Duration {
	if s.Disk.State == DiskMember && s.Disk.Changes == 0 {
		return firstChange
	}
	return looking
}

// Fits says whether a machine is the one that the identity on its disk was made on: what the decision has concluded
// where only weak fingerprints speak, else what the fingerprints say.
func Fits(s State, found Match) Match {
	if (found == MatchLikely || s.Disk.Copy) && s.Disk.Hardware != MatchUnknown {
		return s.Disk.Hardware
	}
	return found
}

// speaksForItself reports whether this board gossips under the ID of its hardware, not the one on its disk.
func (s State) speaksForItself() bool { return s.Disk.Hardware == MatchOther }

// recognising waits until it is clear whether another living board has this one's ID.
func recognising(s State) Action {
	if s.Self.PeerURL == "" {
		return noAddress(s)
	}
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"boards"}, Again: tend,
		Why: "there is no serial number or MAC address that would tell this board from a copy; it looks for another " +
			"living board with the same ID",
		Hint: "this clears up on its own"}
	if s.Shadow != "" {
		a.Why, a.WaitsFor = "another living board at "+s.Shadow+" has the same ID, and there is no serial number or "+
			"MAC address to tell whose it is", []string{s.Shadow}
	}
	return a
}

// unrecognised waits where there is nothing to compare this hardware by.
func unrecognised(s State) Action {
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"hardware"},
		Why: "cannot tell yet whether this disk belongs to this board: there is no serial number or MAC address " +
			"to compare",
		Hint: "a network interface that appears late is noticed automatically; if the agent had an --identity " +
			"before, start it with the same one"}
	if ClaimRefusal(s) == "" {
		a.Hint += "; if this disk belongs to this board, run `agent claim` here"
	}
	return a
}

// claim takes this hardware for that of the identity and the data on its disk.
func claim() Action {
	return Action{Do: Claim, Row: Clone, Why: "the owner claims the data on this disk for this board"}
}

// StillLooks reports whether this board has not looked for others for long enough to have seen all that are on.
func StillLooks(s State) bool {
	return s.Self.PeerURL != "" && (s.Here.IsZero() || s.Now.Sub(s.Here) < lookAround)
}

// backlogMost is how long after its start a board minds a backlog. Whoever has the secret can make up boards that never
// answer, and a stolen board must not escape being expelled that way.
const backlogMost = time.Minute

// BacklogRefusal says why this board cannot judge an order that rests on having seen all living boards, or "".
func BacklogRefusal(s State) string {
	if !s.Backlog || lasts(s.Here, s.Now, backlogMost) {
		return ""
	}
	return "many boards have not answered this one yet, so it does not know which are on; try again in a minute"
}
