package bootstrap

import (
	"muster/internal/problem"
)

// On hardware with only weak fingerprints, a copied card assumes the identity if the original is off. Once both are on
// they can be told apart, because the copy has counted one more hardware change. Then:
//
//  1. The original records that its data is out of date, if the copy has its member, and announces itself.
//  2. The copy records that it is a copy, once the cluster can do without it, and continues as a clone.
//  3. The original keeps the board ID, archives any out-of-date data, and joins as a new member.

// Origin is the stored evidence that distinguishes an original card from a copy.
type Origin struct {
	// Changes counts how often this identity was kept although a weak fingerprint had changed.
	Changes int `json:"hardware_changes,omitempty"`
	// Copy says that this card is a copy: its original has announced itself.
	Copy bool `json:"copy,omitempty"`
	// Overtaken says that a copy of this card has run its member, and may have voted and acknowledged writes since.
	Overtaken bool `json:"overtaken,omitempty"`
}

// noted updates the evidence after another board was seen with this board's ID.
func (o Origin) noted(s State) Origin {
	o.Overtaken = o.Overtaken || overtakenNow(s)
	o.Copy = o.Copy || otherIsOriginal(s) && dispensable(s)
	return o
}

// otherIsCopy reports whether the other board with this ID is a copy of this board.
func otherIsCopy(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Changes > s.Disk.Changes
}

// otherIsOriginal reports whether the other board with this ID has announced itself as the original.
func otherIsOriginal(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Original &&
		s.ShadowSays.Changes < s.Disk.Changes
}

// overtakenNow reports whether a copy has the member whose data is unused on this board.
func overtakenNow(s State) bool {
	if !otherIsCopy(s) {
		return false
	}
	if s.Disk.State != DiskMember || s.ShadowSays.Member != s.Disk.Member {
		// Only a copy that has the same member can have voted or acknowledged writes in its name.
		return false
	}
	if s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning {
		// The data is in use on this board.
		return false
	}
	// A single voter is never overtaken, because no quorum of others could replace its data.
	return !singleVoter(s)
}

// showsOriginal reports whether this board announces itself as the original. Overtaken must be on disk first: once the
// copy has given way, nothing else shows that the local data is out of date.
func showsOriginal(s State) bool { return otherIsCopy(s) && (s.Disk.Overtaken || !overtakenNow(s)) }

// dispensable reports whether the cluster keeps its quorum, and so every acknowledged write, if this board's member
// stops for good.
func dispensable(s State) bool {
	if s.Disk.State == DiskEmpty && !s.Disk.Born {
		return s.Etcd.Proc == ProcStopped
	}
	well := 0
	for _, m := range s.Cluster.Members {
		if m.Learner || m.ID == s.Disk.Member {
			// The other voters have to be a quorum by themselves.
			continue
		}
		if p := memberPeer(s, m.ID); p != nil && p.Alive && p.Healthy {
			well++
		}
	}
	return s.Cluster.known(s.Now) && well > s.Cluster.voters()/2
}

// decideOvertaken handles the original of a disk whose copy has run the member. Rule 5 forbids starting that member
// here.
func decideOvertaken(s State) Action {
	if s.Shadow != "" {
		return Action{Do: Wait, Row: Twin, WaitsFor: []string{s.Shadow}, Again: recheckInterval,
			Why: "the board at " + s.Shadow + " is running the same etcd member from a copy of " +
				"this board's disk, so this board is not starting etcd"}.advise(problem.CopyRuns.Remedy())
	}
	return archiveIf(s, Twin, quorumWithoutMe(s) && s.Cluster.AsOf.After(s.Parted),
		"another board has run the same etcd member from a copy of this board's disk, so this board's data may be "+
			"missing acknowledged writes",
		orClaimOrYield(s, byVoters(s, problem.CopyOvertook.Remedy(), problem.CopyOvertookVotersOn.Remedy())))
}
