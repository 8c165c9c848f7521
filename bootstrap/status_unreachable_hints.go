package bootstrap

import (
	"cmp"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"time"

	"muster/internal/problem"
)

// lastResortAfter is how long boards must have been out of reach before a hint names a recovery: longer than a reboot.
// A shorter heal.replace_after takes its place.
const lastResortAfter = 5 * time.Minute

// outOfReach is the advice for a board that misses other boards with data. It cannot tell whether they are off.
type outOfReach struct {
	own        problem.Remedy // this board is off the network, which replaces all other advice
	clue       problem.Remedy // what this board knows of why it does not find them
	lastResort problem.Remedy // a recovery; none while waiting or a repair may still help
}

func outOfReachOf(s State) (o outOfReach) {
	if s.Self.Lacks != "" {
		return outOfReach{own: s.Self.offNetwork()}
	}
	if i := slices.IndexFunc(s.Local, func(w problem.Problem) bool { return w.Remedy.Cause == problem.Detour.Code }); i >= 0 {
		return outOfReach{own: s.Local[i].Remedy}
	}
	if same, _ := otherFleetBoards(s); len(same) > 0 {
		o.clue = problem.VotersForeign.Remedy(someOf(same))
	}
	if hidden := hiddenClue(s); hidden.Cause != "" {
		return outOfReach{clue: hidden.Then(o.clue)}
	}
	if len(s.Peers) == 0 && s.Want.GossipPort != 0 && !StillLooks(s) {
		o.clue = o.clue.Then(problem.HeardNobody.Remedy(strconv.Itoa(s.Want.GossipPort)))
	}
	if words := SeedWords(s.FailedSeeds); words != "" && mayNeedSeeds(s) {
		o.clue = o.clue.Then(problem.VotersUnfound.Remedy(words))
	}
	if names := boardsOnOtherDisks(s); len(names) > 0 {
		return outOfReach{clue: o.clue.Then(problem.DiskElsewhere.Remedy(someOf(names)).At(s.idsOf(names...)...))}
	}
	patience := min(cmp.Or(replaceAfter(s), lastResortAfter), lastResortAfter)
	if s.Backlog || !lasts(missedSince(s), s.Now, patience) || quorumIsOn(s) || successorWorks(s) {
		return o
	}
	if o.lastResort = snapshotRemedy(s); o.lastResort.Cause == "" {
		o.lastResort = problem.RecoverWithout.Remedy()
	}
	return o
}

// boardsOnOtherDisks names the online boards that hold because their disk is another board's, which may be a missing
// one's.
func boardsOnOtherDisks(s State) (names []string) {
	for _, p := range s.Peers {
		if p.Alive && p.State == Clone {
			names = append(names, peerName(s, p))
		}
	}
	return names
}

// quorumIsOn reports whether enough voters for a quorum are on with their data, though their etcds may not run yet.
func quorumIsOn(s State) bool {
	members, on := ReportedMembers(s), 0
	if members == nil { // fall back to gossip metadata and the profile's number of voters
		for _, p := range s.Peers {
			if p.Alive && p.Member != "" && p.Cluster == ownCluster(s) {
				on++
			}
		}
		return on > s.Want.Voters/2
	}
	for _, m := range members {
		if !m.Learner && (m.ID == s.Disk.Member && s.Disk.State == DiskMember ||
			slices.ContainsFunc(s.Peers, func(p Peer) bool { return p.Alive && p.Member == m.ID })) {
			on++
		}
	}
	return on > voterCount(members)/2
}

// after returns all steps, the mildest first.
func (o outOfReach) after(first problem.Remedy) problem.Remedy {
	return o.own.Else(first.Then(o.clue).Then(o.lastResort))
}

// missedSince returns since when this board has looked for a quorum, and seen no board with data come or go.
func missedSince(s State) time.Time {
	since := later(later(s.Here, s.Cluster.AsOf), s.Leaderless)
	// Of two boards with one ID, gossip may have hidden the one with the data.
	if since = later(since, s.Parted); s.Shadow != "" {
		return s.Now
	}
	for _, seen := range s.Twins {
		since = later(since, seen)
	}
	for _, p := range s.Peers {
		if p.Data {
			since = later(since, p.Since)
		}
	}
	return since
}

// mayNeedSeeds is false for a board that has met all missing boards and still sees others. A seed then fails because
// its board is one of the missing.
func mayNeedSeeds(s State) bool {
	return len(living(s.Peers)) == 0 ||
		slices.ContainsFunc(missingHosts(s), func(o MemberHost) bool { return peerByID(s.Peers, o.Board) == nil })
}

// hiddenClue names the members' boards that have answered a multicast query while gossip did not show them. It is no
// remedy if there is none. A board that answers for another fleet does not count.
func hiddenClue(s State) problem.Remedy {
	var names []string
	for _, o := range missingHosts(s) {
		p := peerByID(s.Peers, o.Board)
		i := slices.IndexFunc(s.Beacons, func(b Beacon) bool {
			return b.Board == o.Board && (p == nil || !p.Alive && b.Seen.After(p.Since)) &&
				!slices.ContainsFunc(s.Strangers, func(x Stranger) bool { return x.Address == b.Address })
		})
		if i >= 0 && !slices.Contains(names, s.Beacons[i].Name) {
			names = append(names, s.Beacons[i].Name)
		}
	}
	is := "are"
	switch len(names) {
	case 0:
		return problem.Remedy{}
	case 1:
		is = "is"
	}
	return problem.VotersHidden.Remedy(someOf(names), is, strconv.Itoa(s.Want.GossipPort))
}

// KnownAddresses returns the addresses at which other boards were seen or are expected, sorted.
func KnownAddresses(s State) (all []netip.Addr) {
	add := func(host string) {
		if at, err := netip.ParseAddr(host); err == nil && host != s.Self.Address {
			all = append(all, at)
		}
	}
	for _, p := range s.Peers {
		add(p.Address)
	}
	for _, b := range s.Beacons {
		add(b.Address)
	}
	for _, seed := range s.FailedSeeds {
		add(seed.Seed)
	}
	for _, m := range ReportedMembers(s) {
		if u, err := url.Parse(m.PeerURL); err == nil {
			add(u.Hostname())
		}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}
