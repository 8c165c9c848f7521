package profiles

import (
	"net/netip"
	"path"
	"slices"
	"strings"
)

// Canonical returns the profile with one spelling for lists, hosts and paths that mean the same, for comparisons.
func (p *Profile) Canonical() *Profile {
	c := *p
	c.VotersPrefer, c.NeverVote = canonicalBoards(p.VotersPrefer), canonicalBoards(p.NeverVote)
	c.OwnerKeys = slices.Sorted(slices.Values(p.OwnerKeys))
	c.Rollout.Checks = slices.Sorted(slices.Values(p.Rollout.Checks))
	c.EtcdNames, c.Discovery.Seeds = nil, nil
	for _, name := range p.EtcdNames {
		c.EtcdNames = append(c.EtcdNames, canonicalHost(name))
	}
	slices.Sort(c.EtcdNames)
	c.EtcdNames = slices.Compact(c.EtcdNames)
	for _, s := range p.Discovery.Seeds {
		c.Discovery.Seeds = append(c.Discovery.Seeds, Seed{Host: canonicalHost(s.Host), Port: s.Port})
	}
	slices.SortFunc(c.Discovery.Seeds, func(a, b Seed) int { return strings.Compare(a.String(), b.String()) })
	c.Discovery.Seeds = slices.Compact(c.Discovery.Seeds)
	if c.Backup.To != "" {
		c.Backup.To = path.Clean(c.Backup.To)
	}
	return &c
}

func canonicalHost(host string) string {
	if addr, err := netip.ParseAddr(host); err == nil {
		return addr.String()
	}
	return strings.ToLower(host)
}

// canonicalBoards must not change Preferences, which released versions compare. That digest sorts before it folds the
// case, and counts a name twice.
func canonicalBoards(list []string) []string {
	sorted := slices.Sorted(slices.Values(list))
	lower := slices.Clone(sorted)
	for i, name := range lower {
		lower[i] = strings.ToLower(name)
	}
	if slices.IsSorted(lower) {
		return lower
	}
	return sorted
}
