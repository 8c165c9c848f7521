package bootstrap

import (
	"time"

	"muster/internal/problem"
)

// peerScanTime is how long a board looks for peers before it assumes that it has seen all living boards. Gossip finds
// them within a second or two.
const peerScanTime = 5 * time.Second

// resolveWeakIdentity resolves MatchLikely, an identity that only weak fingerprints support. The identity is this
// board's own unless another online board shows the same ID while this one looks for it.
func (s State) resolveWeakIdentity(prev State) State {
	if s.Disk.Copy && s.Disk.Hardware != MatchUnknown {
		s.Disk.Hardware = MatchOther
	}
	if s.Disk.Hardware != MatchLikely {
		s.Copied = false
		return s
	}
	s.Copied = prev.Copied || lasts(s.Shadowed, s.Now, cloneAfter) || peerWithOwnID(s) != nil
	switch {
	case s.Copied:
		s.Disk.Hardware = MatchOther
	case s.duplicateMayBeHidden():
	case s.Shadow == "" && !s.Here.IsZero() && s.Now.Sub(s.Here) >= s.looksForOriginal():
		s.Disk.Hardware = MatchSame
	}
	return s
}

// firstChangeWait is how long a member looks for its original the first time that its weak fingerprints change. Boards
// that are powered on together boot within seconds of each other, and an original that appears in time keeps its
// member.
const firstChangeWait = 10 * time.Second

// looksForOriginal returns how long to look for the original. The time is short if the fingerprints have changed
// before, because such a board gets a random MAC address at each boot.
func (s State) looksForOriginal() time.Duration {
	if s.Disk.State == DiskMember && s.Disk.Changes == 0 {
		return firstChangeWait
	}
	return discoveryWait
}

// Fits returns whether the identity on disk was created on this machine. found is the result of comparing fingerprints.
// If found is MatchLikely, or the card is a known copy, Fold has also looked for another board with this ID, and its
// result counts.
func Fits(s State, found Match) Match {
	if (found == MatchLikely || s.Disk.Copy) && s.Disk.Hardware != MatchUnknown {
		return s.Disk.Hardware
	}
	return found
}

// usesHardwareID reports whether this board gossips under the ID of its hardware, not the one on its disk.
func (s State) usesHardwareID() bool { return s.Disk.Hardware == MatchOther }

// awaitIdentityCheck waits until it is clear whether another online board has this board's ID.
func awaitIdentityCheck(s State) Action {
	if s.Self.PeerURL == "" {
		return noAddress(s)
	}
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"boards"}, Again: recheckInterval,
		Why: "checking that no other running board has the same board ID, because there is no serial number or MAC " +
			"address to show whether this disk is a copy"}.advise(problem.OriginalSought.Remedy())
	if s.Shadow != "" {
		a.Why, a.WaitsFor = "another running board at "+s.Shadow+" has the same board ID, and there is no serial "+
			"number or MAC address to show which is the original", []string{s.Shadow}
	}
	return a
}

// awaitFingerprint waits while the hardware has no fingerprint to compare.
func awaitFingerprint(s State) Action {
	a := Action{Do: Wait, Row: Clone, WaitsFor: []string{"hardware"},
		Why: "cannot tell yet whether this disk belongs to this board: there is no serial number or MAC address " +
			"to compare"}
	remedy := problem.NoFingerprint.Remedy()
	if ClaimRefusal(s) == "" {
		remedy = remedy.Then(problem.ClaimDisk.Remedy())
	}
	return a.advise(remedy)
}

// claim binds the identity and the data on disk to this hardware.
func claim() Action {
	return Action{Do: Claim, Row: Clone, Why: "assigning the data on this disk to this board, as requested"}
}

// StillLooks reports whether this board has been in gossip too briefly to have seen all living boards.
func StillLooks(s State) bool {
	return s.Self.PeerURL != "" && (s.Here.IsZero() || s.Now.Sub(s.Here) < peerScanTime)
}

// maxBacklogWait is how long after its start a board refuses requests because of a gossip backlog. Anyone with the
// secret can invent boards that never answer, and a stolen board must not avoid expulsion that way.
const maxBacklogWait = time.Minute

// BacklogProblem returns why this board cannot yet judge a request that depends on seeing all living boards.
func BacklogProblem(s State) problem.Problem {
	if !s.Backlog || lasts(s.Here, s.Now, maxBacklogWait) {
		return problem.Problem{}
	}
	return problem.InAMinute.Refuses("many boards have not responded yet, so this board cannot tell which of them are online")
}

// orClaimOrYield offers `agent claim` and `agent yield` after a milder remedy, where only the operator knows whose data
// this is.
func orClaimOrYield(s State, milder problem.Remedy) problem.Remedy {
	if ClaimRefusal(s) == "" {
		milder = milder.Then(problem.ClaimData.Remedy())
	}
	return orYield(milder)
}

// decideCopiedDisk handles a board whose identity was created on other hardware.
func decideCopiedDisk(s State) Action {
	const say = "this disk was copied or moved from another board (its board ID was created on different hardware)"
	if !s.Disk.Born && (s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn) {
		// The disk holds only founding promises, and those are kept.
		a := archiveData(s, Clone, say+". This board will get a new board ID")
		a.Copied = a.Do == ArchiveData
		return a
	}
	// etcd runs here only on a copy that took itself for the original. It is stopped first.
	runs := s.Disk.Copy && (s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning) && s.Cluster.known(s.Now)
	a := archiveIf(s, Clone, quorumWithoutMe(s) || runs, say,
		orClaimOrYield(s, problem.CardCopied.Remedy()))
	a.Copied = a.Do == ArchiveData
	return a
}

// decideForeignData handles data created by another board, or by another incarnation of this board.
func decideForeignData(s State) Action {
	return archiveIf(s, Clone, quorumWithoutMe(s), "the data directory comes from another board, or from an earlier "+
		"installation on this one",
		orClaimOrYield(s, problem.DataForeign.Remedy()))
}

// decideUnownedData handles data without an ownership marker. If this board never started a member, a person put the
// data there. It most likely belongs to a working cluster that was set up by hand, so the hint must not suggest giving
// it up.
func decideUnownedData(s State) Action {
	const say = "cannot tell which board the data directory belongs to: its owner.json is missing or unreadable"
	if s.Disk.Born && restoredByHand(s) {
		return awaitYield(s, Clone, anotherClusterWhy(s, ownCluster(s)), restoredRemedy(s))
	}
	if s.Disk.Born || s.Plan != nil && clusterID(s.Plan) == s.Disk.Cluster {
		return awaitYield(s, Clone, say, orClaimOrYield(s, problem.OwnerMissing.Remedy()))
	}
	return awaitYield(s, Clone, "the data directory contains an etcd member that Muster did not create (it has no "+
		"owner.json). It probably belongs to a cluster that was set up manually",
		problem.DataHandMade.Remedy())
}
