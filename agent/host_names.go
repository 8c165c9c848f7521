package agent

import (
	"os"
	"slices"
	"strings"

	"muster/profiles"
)

// searchDomainsUsed bounds the names that a long search list adds to a certificate.
const searchDomainsUsed = 3

// hostNames returns the names by which clients may know this machine. It asks no name server: that can take seconds,
// and the answer would come and go with the network. A file that cannot be read adds no names.
func hostNames(board string) []string {
	host, _ := os.Hostname()
	hosts, _ := os.ReadFile("/etc/hosts")
	resolver, _ := os.ReadFile("/etc/resolv.conf")
	return slices.Concat(namesOf(board, string(hosts), string(resolver)), namesOf(host, string(hosts), string(resolver)))
}

// namesOf returns a host name, its first label alone and in .local, and its full names by hosts(5) and resolv.conf(5).
// All have that first label, so that none is the name of another machine, such as an alias in hosts.
func namesOf(host, hosts, resolver string) []string {
	host = strings.ToLower(host)
	short, _, _ := strings.Cut(host, ".")
	names := []string{host, short, short + ".local"}
	for line := range strings.Lines(strings.ToLower(hosts)) {
		line, _, _ = strings.Cut(line, "#")
		// The canonical name of the line that has this host, as `hostname --fqdn` prints it.
		if f := strings.Fields(line); len(f) > 2 && slices.Contains(f[2:], host) && strings.HasPrefix(f[1], short+".") {
			names = append(names, f[1])
			break
		}
	}
	var domains []string
	for line := range strings.Lines(strings.ToLower(resolver)) {
		line, _, _ = strings.Cut(line, "#")
		if f := strings.Fields(line); len(f) > 1 && (f[0] == "search" || f[0] == "domain") {
			domains = f[1:min(len(f), 1+searchDomainsUsed)] // the last such line counts
		}
	}
	if host == short {
		for _, domain := range domains {
			names = append(names, short+"."+strings.TrimSuffix(domain, "."))
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !profiles.IsCertificateName(name) })
}
