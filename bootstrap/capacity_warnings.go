package bootstrap

import (
	"fmt"
	"slices"
	"strings"
)

const (
	deleteAndCompact = "delete keys with `agent delete --compact PREFIX`, which also drops the history"
	dropHistory      = "run `agent etcdctl compact REVISION` with the revision in `agent status`, and shorten " +
		"etcd.history"
	moreMemory = "give the voters more memory"
)

// nearCapacity warns on every board of what nears the memory of the smallest member. The default quota exceeds what
// most boards hold, so it becomes a warning only when the data has grown.
func nearCapacity(s State) (all []Warning) {
	_, shown := strained(s, ^LoadSigns(0))
	if shown == 0 && !s.Want.QuotaChosen {
		return nil
	}
	c := CapacityOf(s)
	if c.Memory == 0 {
		return nil
	}
	holds := fmt.Sprintf("that %s holds with its %d MiB of memory", c.Board, c.Memory>>20)
	shrink := deleteAndCompact + "; if most of it is history, " + dropHistory + "; or " + moreMemory
	enlarge := moreMemory
	if reseat := reseatRemedy(s, c); reseat != "" {
		shrink, enlarge = reseat, reseat
	}
	near := func(sign LoadSigns, name, subject string, most int64, unit, remedy string) {
		if shown&sign != 0 {
			all = append(all, Warning{Name: name, What: "the smallest voter is short of memory", Text: fmt.Sprintf(
				"%s passed %d %% of the %d %s %s; %s", subject, nearPercent, most, unit, holds, remedy)})
		}
	}
	limit := LoadLimit(c.Memory)
	near(NearKeys, "memory/keys", "the index, where deleted keys stay until they are compacted, has", c.Keys(), "keys",
		shrink)
	near(NearData, "memory/data", "the data with its history has", c.Database()>>20, "MiB", shrink)
	near(NearRevisions, "memory/revisions", "the history has", limit.Revisions, "revisions", dropHistory+"; or "+enlarge)
	near(NearLeases, "memory/leases", "the cluster has", limit.Leases, "leases",
		"have applications share leases among keys, revoke them or shorten them, before new ones are refused; or "+
			enlarge)
	if s.Want.Quota > c.Database() && (s.Want.QuotaChosen || shown&HalfData != 0) {
		all = append(all, Warning{Name: "memory/quota", What: "the quota exceeds what the smallest voter holds", Text: fmt.Sprintf(
			"etcd.quota is %d MiB, more than the %d MiB %s; while the database is smaller, set etcd.quota to %[2]dMiB "+
				"and run `agent profile apply FILE`; or %[4]s", s.Want.Quota>>20, c.Database()>>20, holds, enlarge)})
	}
	return all
}

// reseatRemedy says how the smallest members give way to larger boards; "" if the fleet has no larger board, or too
// few voters for a seat to move.
func reseatRemedy(s State, c Capacity) string {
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
		return ""
	}
	slices.Sort(small)
	names := strings.Join(small, ", ")
	remedy := "name " + names + " under `never_vote` in the profile and run `agent profile apply FILE`, so that only " +
		"larger boards vote"
	if spares < len(small) {
		return fmt.Sprintf("give %s more memory; or add %s with more memory, then %s", names,
			count(len(small)-spares, "board"), remedy)
	}
	return remedy + "; without that, a seat moves only when writes are about to be refused"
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
func smallStandbys(s State) []Warning {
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
	return []Warning{{Name: "memory/standby", What: "no standby has enough memory for the data", Text: fmt.Sprintf(
		"no standby can take a seat, because the cluster would refuse writes with as little memory as on %s; add a "+
			"board with as much memory as the voters have, or give a standby more", someOf(names))}}
}

// manyClients warns on every board of members that are about to refuse clients.
func manyClients(s State) []Warning {
	var found []string
	for _, kind := range []struct {
		sign LoadSigns
		noun string
	}{{NearConnections, "connections"}, {NearStreams, "streams"}, {NearWatches, "watches"}} {
		if names, _ := strained(s, kind.sign); len(names) > 0 {
			found = append(found, "the "+kind.noun+" on "+someOf(names))
		}
	}
	if len(found) == 0 {
		return nil
	}
	return []Warning{{Name: "memory/clients", What: "a member nears its limit of clients", Text: fmt.Sprintf(
		"%s have passed %d %% of what the memory there allows, and at 100 %% more are refused; end clients that leak "+
			"them, share one client in each program, or move programs to other voters",
		strings.Join(found, ", and "), nearPercent)}}
}

// raiseQuota is the advice to raise the quota, as far as the smallest member holds it.
func raiseQuota(s State) string {
	switch c := CapacityOf(s); {
	case c.Memory == 0:
		return "raise etcd.quota"
	case c.Database() <= s.Want.Quota:
		return fmt.Sprintf("give the voters more memory (%s holds %d MiB of data), and only then raise etcd.quota",
			c.Board, c.Database()>>20)
	default:
		return fmt.Sprintf("raise etcd.quota to at most %dMiB", c.Database()>>20)
	}
}
