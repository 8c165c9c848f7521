package adopting

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster/bootstrap/etcd"
	"muster/internal/plain"
	"muster/profiles"
)

const hintMigrate = "stop the clients, save a snapshot with etcdctl, and stop and disable the old servers; then run " +
	"`agent join --profile FILE` on every board, with `tls: true` in the profile, and `agent recover --from FILE` " +
	"with the snapshot on one; keys, revisions, leases, users and roles stay"

// Refusal says why the agent cannot go on with a cluster, and what helps; "" if it can. It compares addresses only
// after [Facts.On].
func Refusal(f Facts, p *profiles.Profile) (why, hint string) {
	// Over http the agent has no certificate to log in with, and could never change a member.
	if f.NeedsLogin && !(f.Stopped && p.Etcd.TLS) {
		return "the cluster has authentication enabled, which shuts the agent out as long as the members speak http",
			fmt.Sprintf("run `etcdctl --endpoints %s --user root auth disable`; users, roles and passwords stay, and "+
				"`agent access on` enables it again once the adopted cluster speaks https; until then everybody who "+
				"reaches a member can read and write all keys",
				cmp.Or(f.Server.ClientURL, "URL"))
	}
	if !f.Stopped && !f.Begun {
		if why, hint := memberRefusal(f); why != "" {
			return why, hint
		}
	}
	if why, hint := exposureRefusal(f, p); why != "" {
		return why, hint
	}
	if why, hint := limitRefusal(f, p); why != "" || f.Stopped {
		return why, hint
	}
	voters := 0
	for _, m := range f.Members {
		if !m.Learner {
			voters++
		}
	}
	switch {
	case f.Old:
		return "the cluster has keys of etcd 2, which this version of etcd cannot read any more",
			"copy them to the present API first (`etcdctl migrate --data-dir DIR` of etcd 3.4 or older, on each " +
				"stopped member), then switch off --enable-v2"
	case p.Etcd.TLS && !f.Server.ejected() && !(f.private() && f.takesTLS()):
		if f.private() {
			without := *p
			without.Etcd.TLS = false
			return exposureRefusal(f, &without) // the usual hint would only lead here
		}
		return "the members speak http, and the profile asks for https", "write `tls: false` under `etcd:` in the " +
			"profile; once all boards are adopted, change it to true"
	case voters > p.Voters:
		return fmt.Sprintf("the cluster has %s, and the profile asks for %d", plain.Count(voters, "voter"), p.Voters),
			fmt.Sprintf("write `voters: %d` in the profile, and no less than that for `boards`; seats can be "+
				"given up later",
				voters+1-voters%2)
	}
	return "", ""
}

// memberRefusal is Refusal for what concerns single members.
func memberRefusal(f Facts) (why, hint string) {
	sums := map[etcd.Hash][]string{}
	for _, m := range f.Members {
		name, said := cmp.Or(m.Name, m.ID), f.Said[m.ID]
		_, answers := f.Said[m.ID]
		switch {
		case !f.Server.ejected() && slices.ContainsFunc(append(slices.Clone(m.PeerURLs), m.ClientURLs...),
			func(url string) bool { return strings.HasPrefix(url, "https:") }):
			return fmt.Sprintf("member %s speaks https with certificates of its own, which this fleet's boards "+
				"do not have", name), hintMigrate
		case !answers && m.ID != f.Own && onlyLocal(m.ClientURLs) && !onlyLocal(m.PeerURLs):
			return fmt.Sprintf("member %s serves clients only on its own board, at %s; with etcd.tls: false its keys "+
				"would be open to the network", name, strings.Join(m.ClientURLs, ", ")), hintMigrate
		case !answers:
			return fmt.Sprintf("member %s does not answer", name), "start it, or remove it from the cluster with " +
				"`etcdctl member remove " + m.ID + "`; if `agent adopt` was interrupted on its board, run it " +
				"there first"
		case m.Learner:
			return fmt.Sprintf("member %s is a learner", name), "promote it or remove it first"
		case len(said.Errors) > 0:
			return fmt.Sprintf("member %s reports %s", name, strings.Join(said.Errors, ", ")),
				"mend that first; `etcdctl alarm list` tells more"
		case etcd.Minor(said.Version) < 4:
			return fmt.Sprintf("member %s runs etcd %s", name, said.Version), "upgrade it to 3.4 or later first"
		case etcd.Minor(said.Version) > etcd.Minor(etcd.Version()):
			return fmt.Sprintf("member %s runs etcd %s, which is newer than the %s in this agent", name, said.Version,
				etcd.Version()), "install a newer version of this agent"
		}
		if h, known := f.Hashes[m.ID]; known {
			sums[h] = append(sums[h], name)
		}
	}
	if len(sums) > 1 {
		var sides []string
		for _, names := range sums {
			sides = append(sides, strings.Join(names, ", "))
		}
		slices.Sort(sides)
		return "the members hold different data: " + strings.Join(sides, " against "),
			"`etcdctl endpoint hashkv --cluster` shows it; remove the member that is wrong and add it again"
	}
	return "", ""
}

// Together reports whether all members must be adopted at the same time. etcd supports members of 3.7 only beside
// those of 3.6.11 or later.
func Together(f Facts) bool {
	return slices.ContainsFunc(f.Members, func(m etcd.Member) bool {
		var minor, patch int
		_, _ = fmt.Sscanf(f.Said[m.ID].Version, "3.%d.%d", &minor, &patch) // an unknown version counts as old
		return minor < 6 || minor == 6 && patch < 11
	})
}
