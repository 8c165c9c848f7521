package profiles

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
)

// Flaw is a valid setting that does not do what its owner wants. Parse accepts it, because boards run with such
// profiles and must start again.
type Flaw struct {
	Problem
	Certain bool // otherwise an unusual setup can make it work
	Service bool // it comes from the limits of muster.service, and not in the foreground
}

// Flaws returns the flaws of a profile, sorted by line. A profile that is not valid has none. The secret is not read.
func Flaws(file string, data []byte) []Flaw {
	d := read(file, data, placeholder())
	if len(d.problems) > 0 {
		return nil
	}
	all := slices.Concat(d.pathFlaws(), d.seedFlaws(), d.portFlaws())
	p := d.profile
	if p.Etcd.MaxRequestSize > p.Etcd.Quota {
		all = append(all, Flaw{Certain: true, Problem: d.problem("etcd.max_request_size",
			fmt.Sprintf("%s is larger than etcd.quota (%s), so a single write could fill the database",
				yamlSize(p.Etcd.MaxRequestSize), yamlSize(p.Etcd.Quota)), "a size below the quota")})
	}
	if slices.Contains(p.NeverVote, "*") && p.Founding == FoundingAuto {
		all = append(all, Flaw{Problem: d.problem("never_vote",
			`"*" matches every board, so boards with this profile cannot create a cluster`, "names or patterns that match "+
				"only some boards")})
	}
	slices.SortStableFunc(all, func(a, b Flaw) int { return cmp.Compare(a.Line, b.Line) })
	return all
}

func (d *decoder) problem(key, what, accepted string) Problem {
	return Problem{File: d.file, Line: d.lines[key], Key: key, What: what, Accepted: accepted}
}

func below(file string, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(path.Clean(file)+"/", dir+"/") })
}

var (
	// homes are hidden from the service.
	homes = []string{"/home", "/root", "/run/user"}
	// serviceOwn are the directories in which the service sees only its own files.
	serviceOwn = []string{"/tmp", "/var/tmp", "/var/lib/muster"}
)

// pathFlaws follows ProtectHome, PrivateTmp and ReadWritePaths of muster.service.
func (d *decoder) pathFlaws() (all []Flaw) {
	const writable = "a directory under /mnt, /media or /srv"
	switch to := d.profile.Backup.To; {
	case to == "" || below(to, "/mnt", "/media", "/srv"):
	case below(to, homes...):
		all = append(all, Flaw{Certain: true, Service: true, Problem: d.problem("backup.to",
			"the service cannot write to "+shown(to)+" because it has no access to home directories", writable)})
	case below(to, serviceOwn...):
		all = append(all, Flaw{Service: true, Problem: d.problem("backup.to",
			"snapshots copied to "+shown(to)+" would be lost together with the service's own files, so they would "+
				"not be an external copy", writable)})
	default:
		all = append(all, Flaw{Service: true, Problem: d.problem("backup.to",
			"the service cannot write to "+shown(to)+", so copying snapshots there will fail unless you add it to "+
				"ReadWritePaths in a systemd drop-in", writable)})
	}
	if file := d.profile.SecretFile; below(file, homes...) || below(file, "/tmp", "/var/tmp") {
		all = append(all, Flaw{Service: true, Problem: d.problem("secret_file",
			"the service cannot read "+shown(file)+" because it has no access to home and temporary directories",
			"a file in /etc/muster, or a relative path")})
	}
	return all
}

// WrongSeedPort says, in words that can follow the seed, that its port belongs to another service of the boards.
// Otherwise it returns "".
func (p *Profile) WrongSeedPort(port int) string {
	switch gossip := p.Discovery.GossipPort; port {
	case 0, gossip:
	case p.Etcd.ClientPort, p.Etcd.PeerPort:
		return fmt.Sprintf("uses etcd's port instead of the gossip port %d", gossip)
	case int(p.Page.Port()):
		return fmt.Sprintf("uses the dashboard's port instead of the gossip port %d", gossip)
	}
	return ""
}

func (d *decoder) seedFlaws() (all []Flaw) {
	p := d.profile
	gossip := p.Discovery.GossipPort
	for _, seed := range p.Discovery.Seeds {
		if seed.Port == gossip {
			continue
		}
		wrong := p.WrongSeedPort(seed.Port)
		// Any other port may work, because a router may forward it.
		what := cmp.Or(wrong, fmt.Sprintf("uses a port other than the gossip port %d", gossip))
		all = append(all, Flaw{Certain: wrong != "", Problem: d.problem("discovery.seeds",
			shown(seed.String())+" "+what, shown(seed.Host)+" without a port")})
	}
	if !p.Discovery.MDNS && len(p.Discovery.Seeds) == 0 && p.Boards > 1 {
		all = append(all, Flaw{Problem: d.problem("discovery.mdns",
			"is false and there are no seeds, so boards with this profile cannot find each other",
			"true, or a board's address in discovery.seeds")})
	}
	return all
}

// portFlaws follows the empty CapabilityBoundingSet of muster.service.
func (d *decoder) portFlaws() (all []Flaw) {
	for _, p := range d.profile.Ports() {
		if p.Number > 0 && p.Number < 1024 {
			all = append(all, Flaw{Service: true, Problem: d.problem(p.Key,
				fmt.Sprintf("the service cannot listen on port %d unless net.ipv4.ip_unprivileged_port_start allows it",
					p.Number), "a port of 1024 or higher")})
		}
	}
	return all
}
