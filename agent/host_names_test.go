package agent

import (
	"slices"
	"strings"
	"testing"
)

func TestNamesOf(t *testing.T) {
	for name, c := range map[string]struct{ host, hosts, resolver, want string }{
		"bare": {"Pi", "127.0.1.1 pi\n", "nameserver 10.0.0.1\n", "pi pi.local"},
		"full": {"pi.lab.example", "", "search lan\n", "pi pi.lab.example pi.local"},
		"by hosts": {"pi", "# 1.1.1.1 pi.old pi\n127.0.1.1\tpi.lab.example pi # us\n", "",
			"pi pi.lab.example pi.local"},
		"by DHCP":   {"pi", "", "domain old\nsearch fritz.box. lan\n", "pi pi.fritz.box pi.lan pi.local"},
		"no domain": {"pi", "", "search .\n", "pi pi.local"},
		"many":      {"pi", "", "search a b c d\n", "pi pi.a pi.b pi.c pi.local"},
		"others":    {"pi", "10.0.0.2 nas.lan pi\n10.0.0.3 pi.elsewhere other\n", "", "pi pi.local"},
		"odd":       {"pi", "", "search *.lan a..b\n", "pi pi.local"},
		"none":      {"", "", "search lan\n", ""},
	} {
		got := slices.Compact(slices.Sorted(slices.Values(namesOf(c.host, c.hosts, c.resolver))))
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: %q, want %s", name, got, c.want)
		}
	}
}
