package bootstrap

import "fmt"

// What is done with data that may not be started. How data is set aside is in answers.go.

// eitherOrder names the ways out where the owner alone knows whose the data is.
func eitherOrder(s State) string {
	if ClaimRefusal(s) != "" {
		return byOrder
	}
	return "if this data belongs to this board, run `agent claim` here, which keeps it; " + byOrder
}

// copied decides for a board whose identity was made on other hardware.
func copied(s State) Action {
	const say = "the identity on this disk was made on other hardware: this card was copied or moved"
	if !s.Disk.Born && (s.Disk.State == DiskEmpty || s.Disk.State == DiskUnborn) {
		// Nothing but promises to found is on it, and those are kept.
		a := setAside(s, Clone, say+"; this board takes an identity of its own")
		a.Copied = a.Do == SetAside
		return a
	}
	// Only a copy that took itself for the original can have a running etcd, which ends first.
	runs := s.Disk.Copy && (s.Etcd.Proc == ProcStarting || s.Etcd.Proc == ProcRunning) && s.Cluster.known(s.Now)
	a := giveUp(s, Clone, withoutMe(s) || runs, say,
		"this board does not start the data by itself, and no cluster that has it answers; put the card back, or "+
			"switch on the boards of its cluster; "+eitherOrder(s))
	a.Copied = a.Do == SetAside
	return a
}

// foreign decides for data that another board or another life of this one made.
func foreign(s State) Action {
	return giveUp(s, Clone, withoutMe(s), "the data directory was made by another board or another life of this one",
		"it is never started here; put it back on its own board, or switch on the boards of its cluster; "+byOrder)
}

// unsigned decides for data that does not say which board made it. Where no member of this board was ever started,
// somebody put it there: most likely it is a cluster that works, made by hand, and its owner must not be led to give
// it up.
func unsigned(s State) Action {
	const say = "the data directory does not say whose it is: its owner.json is missing or cannot be read"
	if s.Disk.Born || s.Plan != nil && clusterID(s.Plan) == s.Disk.Cluster {
		return byOrderOnly(s, Clone, say, "it is never started on a guess; put the file back; "+eitherOrder(s))
	}
	return byOrderOnly(s, Clone, "the data directory holds a member that no agent made, probably of a cluster that "+
		"was set up by hand: it has no owner.json",
		"nothing here is touched; move the directory back to where its own etcd finds it, start that, and let "+
			"`agent adopt` take the member over")
}

// damaged decides for data that etcd cannot use: others must hold the cluster.
func damaged(s State, why string) Action {
	hint := "it is kept as it is, because no quorum of others answers; switch on the other voters; " + byOrder
	if voterCount(storedMembers(s)) == 1 && singleVoter(s) {
		hint = "it is kept as it is, because this board is the only voter; put a copy of the state directory back if " +
			"there is one; if `agent snapshot list` shows a snapshot, run `agent yield` and then `agent recover " +
			"--from SNAPSHOT`; else " + startOver
	}
	return giveUp(s, Damaged, withoutMe(s), "the data directory is damaged: "+orUnknown(why), hint)
}

// lost decides for a board whose member ran before and whose data is gone.
func lost(s State) Action {
	return giveUp(s, Damaged, withoutMe(s), "a member of this board was started before, and its data directory is gone",
		"it is not started again with an empty log; is its file system mounted? switch on the other voters; "+byOrder)
}

// stale decides for data of another cluster than the fleet's.
func stale(s State, fleets string) Action {
	confirmed := s.Cluster.known(s.Now) && s.Cluster.ID != s.Disk.Cluster
	return giveUp(s, StaleData, confirmed, fmt.Sprintf("the data here belongs to cluster %s, this fleet's is %s",
		s.Disk.Cluster, fleets),
		"the data is kept and not started until a quorum of this fleet answers; switch on the boards that hold it; "+
			byOrder)
}
