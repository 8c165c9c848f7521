package bootstrap

import (
	"slices"

	"muster/internal/problem"
)

// isExpelled reports whether a member's board is excluded from the next secret.
func isExpelled(s State, member string) bool {
	if s.Secret.Only == nil {
		return false
	}
	board := boardOf(s, member)
	return board != "" && board != s.Self.ID && !s.Secret.getsNext(board)
}

// removeExpelled removes one member of an expelled board. It tries them all, because a responsive member can be removed
// only after the unresponsive ones.
func removeExpelled(s State) (Action, bool) {
	for i := range s.Cluster.Members {
		if m := &s.Cluster.Members[i]; isExpelled(s, m.ID) {
			if a, ok := removeMember(s, SeatSurplus, m,
				nameOf(s, m)+" has been expelled, and is being removed from the cluster"); ok {
				return a, true
			}
		}
	}
	return Action{}, false
}

// takeLeadFromExpelled takes leadership from an expelled board. That board never learns of its expulsion, so as leader
// it would never be removed. Every voter requests the transfer, and the leader refuses all requests but the first.
func takeLeadFromExpelled(s State) (Action, bool) {
	leader, own := findMember(s.Cluster.Members, s.Etcd.LedBy), findMember(s.Cluster.Members, s.Disk.Member)
	if leader == nil || own == nil || own.Learner || !s.Cluster.known(s.Now) || !isExpelled(s, leader.ID) {
		return Action{}, false
	}
	return Action{Do: Transfer, Row: SeatSurplus, From: leader.ID, Target: s.Disk.Member, Members: s.Cluster.Members,
		Why:   nameOf(s, leader) + " has been expelled but is still the leader, so this board is taking over leadership",
		Again: recheckInterval}, true
}

// Followers returns the boards that receive the next secret after an expulsion, this board first, and the boards that
// are left behind because they are off and have no seat. Boards that are unknown by now receive nothing.
func Followers(s State, expelled []string) (follow, behind []string) {
	if !slices.Contains(expelled, s.Self.ID) {
		follow = []string{s.Self.ID}
	}
	for _, p := range s.Peers {
		switch {
		case slices.Contains(expelled, p.ID):
		case p.Alive || s.memberOf(p) != "":
			follow = append(follow, p.ID)
		default:
			behind = append(behind, p.ID)
		}
	}
	return follow, behind
}

func expelRefused(s State, expelled []string) problem.Problem {
	refuse := problem.ExpelRefused.Found
	if slices.Contains(expelled, s.Self.ID) {
		return refuse("a board cannot expel itself").Because(problem.ExpelElsewhere.Remedy())
	}
	for _, p := range s.Peers {
		if p.Alive && s.shownTwice(p) {
			return refuse("two boards are using the board ID of " + peerName(s, p) +
				", and one of them may be using a stolen disk").
				Because(problem.ExpelTwin.Remedy())
		}
	}
	if s.Secret.Epoch.Open() && !awaitsFinish(s) || peerIsAhead(s) {
		return refuse(changingAlready).Because(rotationRemedy(s).Then(problem.ExpelLater.Remedy()))
	}
	voters := s.Cluster.voters()
	s.Cluster.Members = slices.DeleteFunc(slices.Clone(s.Cluster.Members),
		func(m Member) bool { return slices.Contains(expelled, boardOf(s, m.ID)) })
	switch {
	case voters == 1 && s.Cluster.voters() == 0:
		return refuse("the board to be expelled is the only voter, so expelling it would lose the cluster's data").
			Because(problem.ExpelOnlyVoter.Remedy())
	case voters > 1 && s.Cluster.voters() == 0:
		return refuse("expelling these boards would remove all voters and lose the cluster's data").
			Because(problem.ExpelFewer.Remedy())
	}
	s.Peers = slices.DeleteFunc(slices.Clone(s.Peers), func(p Peer) bool { return slices.Contains(expelled, p.ID) })
	// The last restarts of a rotation may be waiting for the very board that is expelled. They go ahead once its member
	// is removed, and no board enters the next phase before that.
	s.Secret.Runs = ""
	for i := range s.Peers {
		s.Peers[i].Unsettled = false
	}
	return cannotFollow(s, problem.ExpelRefused)
}

// awaitsFinish reports whether this board lacks only the owner's command to give up the former secret of a plain
// rotation. An expulsion ends both secrets, so it counts as that command.
func awaitsFinish(s State) bool {
	return s.Secret.Epoch.Phase == PhaseSpeaks && s.Secret.Only == nil && len(Laggards(s)) == 0
}

// SeatedBoards returns the name of each board that holds a seat, by board ID. It includes boards that this agent
// has never seen in gossip, such as one stolen before the last power cut.
func SeatedBoards(s State) map[string]string {
	names := map[string]string{}
	for i, m := range s.Cluster.Members {
		if board := boardOf(s, m.ID); board != "" {
			names[board] = nameOf(s, &s.Cluster.Members[i])
		}
	}
	return names
}

// HolderRefusal returns why a machine that is no board, and has proved the named secret, may not send commands now.
// During an expulsion the present secret may be the thief's, who could otherwise stop it, or get a certificate that
// outlives it.
func HolderRefusal(s Secrets, secret string) problem.Problem {
	switch {
	case secret != "" && secret == s.Epoch.Coming():
	case secret == "" || secret != s.Epoch.Secret:
		return problem.RemoteSecret.Refuses("the fleet no longer accepts the secret in this profile")
	case s.Only != nil:
		return problem.ExpulsionOpen.Refuses("a board is being expelled, so commands that use the old secret are no " +
			"longer accepted")
	}
	return problem.Problem{}
}
