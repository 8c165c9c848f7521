package bootstrap

// A copy of a card on weak hardware takes the identity for its own if the original is off. Once both are on they can
// tell which is which: the copy has counted one more change of hardware than the original. Then
//
//  1. the original notes that its data is out of date, if the copy has its member, and shows that it is the original;
//  2. the copy notes that it is one, once the cluster can do without it, and goes on as any clone;
//  3. the original keeps the board ID. It sets out-of-date data aside, and takes a seat as a new member.

// Origin is what a board keeps on its disk to tell the original of a card from a copy.
type Origin struct {
	// Changes counts how often this identity was kept although a weak fingerprint had changed.
	Changes int `json:"hardware_changes,omitempty"`
	// Copy says that the original of this card has shown itself.
	Copy bool `json:"copy,omitempty"`
	// Overtaken says that a copy of this card has had its member, and may have voted and acknowledged writes since.
	Overtaken bool `json:"overtaken,omitempty"`
}

// noted adds what follows from the sight of another board with this one's ID.
func (o Origin) noted(s State) Origin {
	o.Overtaken = o.Overtaken || overtakenNow(s)
	o.Copy = o.Copy || besideOriginal(s) && dispensable(s)
	return o
}

// besideCopy reports whether another board with this one's ID is a copy of it.
func besideCopy(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Changes > s.Disk.Changes
}

// besideOriginal reports whether another board with this one's ID has found that this one is its copy.
func besideOriginal(s State) bool {
	return s.Shadow != "" && s.Disk.Hardware == MatchSame && s.ShadowSays.Original &&
		s.ShadowSays.Changes < s.Disk.Changes
}

// overtakenNow reports whether a copy has the member whose data lies here unused. The only voter's data is never out of
// use: no quorum of others could replace it.
func overtakenNow(s State) bool {
	runs := s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning
	return besideCopy(s) && s.Disk.State == DiskMember && s.ShadowSays.Member == s.Disk.Member && !runs &&
		!singleVoter(s)
}

// showsOriginal reports whether this board tells its copy to give way. Once the copy has done so nothing else would
// show that the data here is out of date, so that must be on the disk first.
func showsOriginal(s State) bool { return besideCopy(s) && (s.Disk.Overtaken || !overtakenNow(s)) }

// dispensable reports whether the cluster keeps its quorum, and so every acknowledged write, if this board's member
// stops for good.
func dispensable(s State) bool {
	if s.Disk.State == DiskEmpty && !s.Disk.Born {
		return s.Etcd.Proc == ProcStopped
	}
	well := 0
	for _, m := range s.Cluster.Members {
		if p := memberPeer(s, m.ID); !m.Learner && m.ID != s.Disk.Member && p != nil && p.Alive && p.Healthy {
			well++
		}
	}
	return s.Cluster.known(s.Now) && well > s.Cluster.voters()/2
}

// overtaken decides for the original of a card whose copy has had the member. Rule 5 forbids starting it here.
func overtaken(s State) Action {
	if s.Shadow != "" {
		return Action{Do: Wait, Row: Twin, WaitsFor: []string{s.Shadow}, Again: tend, Hint: copyGivesWay,
			Why: "a copy of this board's card at " + s.Shadow + " has its member, so etcd is not started here"}
	}
	return giveUp(s, Twin, withoutMe(s) && s.Cluster.AsOf.After(s.Parted),
		"a copy of this board's card has had its member, so the data here may lack acknowledged writes",
		"switch on the other voters: a quorum of them replaces it; or switch the copy on again; "+eitherOrder(s))
}

const copyGivesWay = "the copy gives way by itself once the other voters are a quorum without it"
