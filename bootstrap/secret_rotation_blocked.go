package bootstrap

import "muster/internal/problem"

// rotationRemedy returns what the owner can do about a board that would keep a change of the secret waiting for ever,
// or the zero value if there is no such board. Without a standby, nothing else removes a lost voter.
func rotationRemedy(s State) problem.Remedy {
	if !s.Cluster.known(s.Now) || s.Cluster.ID != ownCluster(s) || StillLooks(s) {
		return problem.Remedy{}
	}
	if !s.Disk.writable() {
		return problem.SecretAwaitsDisk.Remedy(s.nameByID(s.Self.ID)).At(s.Self.ID)
	}
	online := map[string]bool{s.Disk.Member: true}
	for _, p := range s.Peers {
		if (badDisk(s, p) != "" || p.Alive && p.Unwritable) && s.Secret.getsNext(p.ID) {
			return problem.SecretAwaitsDisk.Remedy(peerName(s, p)).At(p.ID)
		}
		if p.Alive {
			online[s.memberOf(p)] = true
		}
	}
	for _, m := range s.Cluster.Members {
		if !online[m.ID] && !m.Learner && !isExpelled(s, m.ID) {
			return problem.SecretAwaitsVoter.Remedy(nameOf(s, &m), m.ID).At(boardOf(s, m.ID))
		}
	}
	return problem.Remedy{}
}
