package bootstrap

import (
	"fmt"
	"strings"
)

const (
	deleteAndCompact = "delete keys with `agent delete --compact PREFIX`, which also drops the history"
	dropHistory      = "run `agent etcdctl compact REVISION` with the revision in `agent status`, and shorten " +
		"etcd.history"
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
	near := func(sign LoadSigns, name, subject string, most int64, unit, remedy string) {
		if shown&sign != 0 {
			all = append(all, Warning{name, "the smallest voter is short of memory", fmt.Sprintf(
				"%s passed %d %% of the %d %s %s; %s; or give the voters more memory",
				subject, nearPercent, most, unit, holds, remedy)})
		}
	}
	limit := LoadLimit(c.Memory)
	const shrink = deleteAndCompact + "; if most of it is history, " + dropHistory
	near(NearKeys, "memory/keys", "the index, where deleted keys stay until they are compacted, has", c.Keys(), "keys",
		shrink)
	near(NearData, "memory/data", "the data with its history has", c.Database()>>20, "MiB", shrink)
	near(NearRevisions, "memory/revisions", "the history has", limit.Revisions, "revisions", dropHistory)
	near(NearLeases, "memory/leases", "the cluster has", limit.Leases, "leases",
		"have applications share leases among keys, revoke them or shorten them, before new ones are refused")
	if s.Want.Quota > c.Database() && (s.Want.QuotaChosen || shown&HalfData != 0) {
		all = append(all, Warning{"memory/quota", "the quota exceeds what the smallest voter holds", fmt.Sprintf(
			"etcd.quota is %d MiB, more than the %d MiB %s; while the database is smaller, set etcd.quota to %[2]dMiB "+
				"and run `agent profile apply FILE`; or give the voters more memory",
			s.Want.Quota>>20, c.Database()>>20, holds)})
	}
	return all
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
	return []Warning{{"memory/clients", "a member nears its limit of clients", fmt.Sprintf(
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
