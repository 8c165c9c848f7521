// Package hostname sets a board's host name, either from the profile's template or as the operator chooses. It needs
// root.
//
// Setting the name once is not enough. cloud-init restores its own name at each boot unless a file in cloud.cfg.d
// forbids that. The operator's user-data overrides that file, and with manage_etc_hosts it also rewrites /etc/hosts. So
// muster-hostname.service repeats the work at each boot, and writes only what differs.
package hostname

import (
	"slices"
	"strings"
)

// record is hostname.json. It tells Muster's names from those that the owner has set by other means.
type record struct {
	// Names may be replaced: the one that Muster gave and, until a change is complete, those before it.
	Names []string `json:"names"`
	// Chosen is the argument of `agent hostname`. It overrides the profile's template.
	Chosen string `json:"chosen"`
}

// owners returns the first of the present names that is neither an image's nor Muster's, or "".
func (r record) owners(present []string, image image) string {
	for _, name := range present {
		if !image.comesWith(name) && !slices.Contains(r.Names, name) {
			return name
		}
	}
	return ""
}

// words returns the words of a file without its comments.
func words(text string) (all []string) {
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		all = append(all, strings.Fields(line)...)
	}
	return all
}

// withName returns a hosts(5) file in which name resolves. Only Muster's own line changes. It comes first, because the
// first line of an address answers reverse lookups.
func withName(hosts, name string) string {
	const marker = " # set by Muster"
	others := strings.Join(slices.DeleteFunc(slices.Collect(strings.Lines(hosts)), func(line string) bool {
		return strings.HasSuffix(strings.TrimSpace(line), marker)
	}), "")
	if slices.Contains(words(others), name) {
		return others
	}
	return "127.0.1.1 " + name + marker + "\n" + others
}
