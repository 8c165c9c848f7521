package adopting

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/bootstrap/etcd"
	"muster/internal/plain"
	"muster/internal/problem"
	"muster/profiles"
)

// Problem says why the agent cannot go on with a cluster, if it cannot. It compares addresses only after [Facts.On].
func Problem(f Facts, p *profiles.Profile) problem.Problem {
	why, remedy := refusal(f, p)
	return problem.RequestRefused.Found(why).Because(remedy)
}

func refusal(f Facts, p *profiles.Profile) (why string, hint problem.Remedy) {
	// Over http the agent has no certificate to log in with, and could never change a member.
	if f.NeedsLogin && !(f.Stopped && p.Etcd.TLS) {
		return "the cluster has authentication enabled, and the agent cannot log in while the members use plain http",
			problem.AdoptWithLogin.Remedy(cmp.Or(f.Server.ClientURL, "URL"))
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
		return "the cluster contains etcd v2 keys, which the agent's version of etcd cannot read",
			problem.AdoptOldKeys.Remedy()
	case p.Etcd.TLS && !f.Server.ejected() && !(f.private() && f.takesTLS()):
		if f.private() {
			without := *p
			without.Etcd.TLS = false
			return exposureRefusal(f, &without) // the usual hint would only lead here
		}
		return "the members use plain http, but the profile requires https", problem.AdoptWithoutTLS.Remedy()
	case voters > p.Voters:
		return fmt.Sprintf("the cluster has %s, but the profile allows only %d", plain.Count(voters, "voter"), p.Voters),
			problem.AdoptMoreVoters.Remedy(strconv.Itoa(voters + 1 - voters%2))
	}
	return "", problem.Remedy{}
}

// memberRefusal is refusal for what concerns single members.
func memberRefusal(f Facts) (why string, hint problem.Remedy) {
	sums := map[etcd.Hash][]string{}
	for _, m := range f.Members {
		name, said := cmp.Or(m.Name, m.ID), f.Said[m.ID]
		_, answers := f.Said[m.ID]
		switch {
		case !f.Server.ejected() && slices.ContainsFunc(append(slices.Clone(m.PeerURLs), m.ClientURLs...),
			func(url string) bool { return strings.HasPrefix(url, "https:") }):
			return fmt.Sprintf("member %s uses https with its own certificates, which this fleet's boards do not have", name), problem.AdoptByMigration.Remedy()
		case !answers && m.ID != f.Own && onlyLocal(m.ClientURLs) && !onlyLocal(m.PeerURLs):
			return fmt.Sprintf("member %s accepts only local clients, at %s. Adopting it with etcd.tls: false would "+
				"expose its keys to the network", name, strings.Join(m.ClientURLs, ", ")), problem.AdoptByMigration.Remedy()
		case !answers:
			return fmt.Sprintf("member %s does not respond", name), problem.AdoptMemberSilent.Remedy(m.ID)
		case m.Learner:
			return fmt.Sprintf("member %s is a learner", name), problem.AdoptLearner.Remedy()
		case len(said.Errors) > 0:
			return fmt.Sprintf("member %s reports %s", name, strings.Join(said.Errors, ", ")),
				problem.AdoptAlarm.Remedy()
		case etcd.Minor(said.Version) < 4:
			return fmt.Sprintf("member %s runs etcd %s, which is too old to adopt", name, said.Version), problem.AdoptOldEtcd.Remedy()
		case etcd.Minor(said.Version) > etcd.Minor(etcd.Version()):
			return fmt.Sprintf("member %s runs etcd %s, which is newer than this agent's etcd %s", name, said.Version,
				etcd.Version()), problem.AdoptNewEtcd.Remedy()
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
		return "the members' data is inconsistent: " + strings.Join(sides, " versus "),
			problem.AdoptDataDiffers.Remedy()
	}
	return "", problem.Remedy{}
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
