package bootstrap

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/internal/plain"
	"muster/internal/problem"
)

// nearCapacity warns on every board of what nears the memory of the smallest member. The default quota exceeds what
// most boards hold, so it becomes a warning only when the data has grown.
func nearCapacity(s State) []problem.Problem {
	_, shown := strained(s, ^LoadSigns(0))
	if shown == 0 && !s.Want.QuotaChosen {
		return nil
	}
	c := CapacityOf(s)
	if c.Memory == 0 {
		return nil
	}
	holds := fmt.Sprintf("that %s can hold with its %d MiB of memory", c.Board, c.Memory>>20)
	enlarge := problem.EnlargeVoters.Remedy()
	shrink := problem.ShrinkData.Remedy().Or(enlarge)
	if reseat := reseatRemedy(s, c); !reseat.IsZero() {
		shrink, enlarge = reseat, reseat
	}
	near := func(sign LoadSigns, subject string, most int64, unit string) string {
		if shown&sign == 0 {
			return ""
		}
		return fmt.Sprintf("%s exceeded %d%% of the %d %s %s", subject, nearPercent, most, unit, holds)
	}
	limit, overQuota := LoadLimit(c.Memory), ""
	if s.Want.Quota > c.Database() && (s.Want.QuotaChosen || shown&HalfData != 0) {
		overQuota = fmt.Sprintf("etcd.quota is %d MiB, more than the %d MiB %s", s.Want.Quota>>20, c.Database()>>20, holds)
	}
	const index = "the number of keys (including deleted keys that are not compacted yet) has"
	return Warn(
		problem.MemoryKeys.Found(near(NearKeys, index, c.Keys(), "keys")).Because(shrink),
		problem.MemoryData.Found(near(NearData, "the data (including its history) has", c.Database()>>20, "MiB")).
			Because(shrink),
		problem.MemoryRevisions.Found(near(NearRevisions, "the history has", limit.Revisions, "revisions")).Or(enlarge),
		problem.MemoryLeases.Found(near(NearLeases, "the cluster has", limit.Leases, "leases")).Or(enlarge),
		problem.MemoryQuota.Found(overQuota, inMiB(c.Database())+"MiB").Or(enlarge))
}

func inMiB(bytes int64) string { return strconv.FormatInt(bytes>>20, 10) }

// reseatRemedy says how the smallest members give way to larger boards. It is zero if the fleet has no larger board,
// or too few voters for a seat to move.
func reseatRemedy(s State, c Capacity) problem.Remedy {
	var small []string
	larger, spares := false, 0
	for _, m := range latestMembers(s) {
		switch mib := memberMemory(s, m.ID); {
		case !farLess(c.Memory>>20, mib):
			if mib > 0 {
				small = append(small, nameOf(s, &m))
			}
		case m.Learner:
			spares++
		default:
			larger = true
		}
	}
	for _, p := range fleetStandbys(s) {
		if farLess(c.Memory>>20, p.MemoryMiB) {
			spares++
		}
	}
	if len(small) == 0 || voterCount(latestMembers(s)) < minVoters || !larger && spares < len(small) {
		return problem.Remedy{}
	}
	slices.Sort(small)
	names := strings.Join(small, ", ")
	if spares < len(small) {
		return problem.AddLarger.Remedy(names, plain.Count(len(small)-spares, "board"))
	}
	return problem.ReseatSmall.Remedy(names)
}

// fleetStandbys returns the living standbys that may vote, including this board. All boards find the same.
func fleetStandbys(s State) (all []Peer) {
	if Role(s) == "standby" && s.Want.Vote != VoteNever {
		all = append(all, ownPeer(s))
	}
	for _, p := range s.Peers {
		if p.Alive && p.Role == "standby" && p.Vote != VoteNever {
			all = append(all, p)
		}
	}
	return all
}

// smallStandbys warns on every board if no standby can take a seat because of its memory. It does not wait for a voter
// to fail, because the owner counts on the spare.
func smallStandbys(s State) []problem.Problem {
	spares := fleetStandbys(s)
	if len(spares) == 0 || s.Want.Voters < minVoters ||
		slices.ContainsFunc(spares, func(p Peer) bool { return !tooSmall(s, p) }) {
		return nil
	}
	var names []string
	named := BoardNames(s)
	for _, p := range spares {
		names = append(names, fmt.Sprintf("%s (%d MiB)", named[p.ID], p.MemoryMiB))
	}
	slices.Sort(names)
	return Warn(problem.MemoryStandby.Found("no standby can become a voter, because the cluster would then refuse " +
		"writes. There is too little memory for the data on " + someOf(names)))
}

// manyClients warns on every board of members that are about to refuse clients.
func manyClients(s State) []problem.Problem {
	var found []string
	for _, kind := range []struct {
		sign LoadSigns
		noun string
	}{{NearConnections, "connections"}, {NearStreams, "streams"}, {NearWatches, "watches"}} {
		if names, _ := strained(s, kind.sign); len(names) > 0 {
			found = append(found, "the client "+kind.noun+" on "+someOf(names))
		}
	}
	if len(found) == 0 {
		return nil
	}
	return Warn(problem.MemoryClients.Found(fmt.Sprintf("%s have exceeded %d%% of the limit set by the board's "+
		"memory. At 100%%, new ones are refused", strings.Join(found, ", and "), nearPercent)))
}

// raiseQuota is the advice to raise the quota, as far as the smallest member holds it.
func raiseQuota(s State) problem.Remedy {
	switch c := CapacityOf(s); {
	case c.Memory == 0:
		return problem.RaiseQuota.Remedy()
	case c.Database() <= s.Want.Quota:
		return problem.EnlargeThenRaise.Remedy(c.Board, inMiB(c.Database()))
	default:
		return problem.RaiseQuotaTo.Remedy(inMiB(c.Database()))
	}
}
