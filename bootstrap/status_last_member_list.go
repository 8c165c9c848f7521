package bootstrap

import "slices"

// Roster is the last member list that a quorum gave this board. It is stored, so that a board without a member can name
// the voters after a restart. Seats may have moved while the board was off, so only reports read it.
type Roster struct {
	Cluster string         `json:"cluster"` // "": the board has never had a list
	Members []RosterMember `json:"members"`
}

// RosterMember omits the facts that change while a member keeps its seat, so that they cause no write.
type RosterMember struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty"`
	Learner bool   `json:"learner,omitempty"`
}

// Learn takes over o's member list if it is of that cluster, and copies the result into o. changed reports whether the
// roster must be saved.
func (r *Roster) Learn(o *Observation, cluster string) (changed bool) {
	if c := o.Cluster; c.ID == cluster && len(c.Members) > 0 {
		members := make([]RosterMember, len(c.Members))
		for i, m := range c.Members {
			members[i] = RosterMember{m.ID, m.Name, m.Learner}
		}
		if changed = r.Cluster != cluster || !slices.Equal(r.Members, members); changed {
			*r = Roster{cluster, members}
		}
	}
	o.Roster = *r
	return changed
}

// ReportedMembers returns the cluster's members for a report; nil: unknown.
func ReportedMembers(s State) []Member {
	members, _ := reportedMembers(s)
	return members
}

// reportedMembers returns the best member list at hand, or nil. It is current if this agent has read it, or if it is
// that of the board's own member. Any other may have missed changes that no living board shows.
func reportedMembers(s State) (members []Member, current bool) {
	switch {
	case s.Cluster.known(s.Now):
		return withPromotions(s, s.Cluster.Members), true
	case len(s.Cluster.Members) > 0 && s.Cluster.ID == ownCluster(s) && !storedListIsNewer(s):
		members, current = s.Cluster.Members, true
	default:
		members = membersOnDisk(s)
		// A member that joined later has the founders' list until it has stored one of its own.
		current = s.Disk.State == DiskMember && !restoredByHand(s) && findMember(members, s.Disk.Member) != nil
	}
	if listOutdated(s, members) {
		return nil, false
	}
	return withPromotions(s, members), current
}

// storedListIsNewer reports whether this board's member has applied a promotion since the list was last read from a
// quorum. The voter that the learner replaces may have been removed since then too.
func storedListIsNewer(s State) bool {
	return slices.ContainsFunc(s.Cluster.Members, func(m Member) bool {
		stored := findMember(s.Disk.Members, m.ID)
		return m.Learner && stored != nil && !stored.Learner
	})
}

// withPromotions corrects a list that was read shortly before a learner became a voter. A voter never becomes a learner
// again, so even the last gossip metadata of an offline board proves the promotion.
func withPromotions(s State, members []Member) []Member {
	members = slices.Clone(members)
	for i, m := range members {
		stored := findMember(s.Disk.Members, m.ID)
		shown := slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Member == m.ID && p.Healthy && p.Role == "voter" })
		if shown || stored != nil && !stored.Learner {
			members[i].Learner = false
		}
	}
	return members
}

// membersOnDisk returns the list of this board's member, else its roster. A founder that has yet to start has the
// plan's. Data that was restored by hand lists the members of another cluster.
func membersOnDisk(s State) (members []Member) {
	switch {
	case s.Disk.State == DiskMember && !restoredByHand(s):
		return storedMembers(s)
	case s.Roster.Cluster != "" && s.Roster.Cluster == ownCluster(s):
		for _, m := range s.Roster.Members {
			members = append(members, Member{ID: m.ID, Name: m.Name, Learner: m.Learner})
		}
		return members
	case restoredByHand(s):
		return nil
	case s.Plan != nil && !s.Disk.Born && planNamesMe(s):
		return planMembers(s.Plan)
	}
	return s.Disk.Members
}

// listOutdated reports whether the membership is known to have changed since this list. A removed member that still has
// its data does not prove that, if this board knows of the removal.
func listOutdated(s State, members []Member) bool {
	return witnessedAsRemoved(s) && findMember(members, s.Disk.Member) != nil ||
		slices.ContainsFunc(s.Peers, func(p Peer) bool {
			return p.Alive && p.Member != "" && p.Cluster == ownCluster(s) && findMember(members, p.Member) == nil &&
				!replacedFounder(s, members, p.Member)
		})
}

// replacedFounder reports whether a founder's member has lost its seat. Even an outdated list proves that, because a
// removed ID never returns.
func replacedFounder(s State, members []Member, member string) bool {
	return s.Plan != nil && len(members) > 0 && findMember(members, member) == nil &&
		findMember(planMembers(s.Plan), member) != nil
}
