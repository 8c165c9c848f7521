package decision

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

const serviceTemplate = `[%s]
host=%s
user=postgres
password=%s
%starget_session_attrs=read-write
connect_timeout=%d
keepalives_idle=6
keepalives_interval=3
keepalives_count=2
tcp_user_timeout=12000
`

// serviceFile returns the connection service file for clients. Every board that a client tries in vain costs it time, so
// the primary comes first, and offline boards last.
func serviceFile(f Fleet, c Config) string {
	rank := func(b Board) int {
		switch {
		case b.ID == f.Self:
			return 0
		case b.Online:
			return 1
		}
		return 2
	}
	boards := slices.SortedFunc(slices.Values(f.Boards), func(a, b Board) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name, b.Name))
	})
	var addresses, names []string
	for _, b := range boards {
		addresses = append(addresses, b.Host())
		names = append(names, b.Name+".local")
	}
	tls := ""
	if c.TLS {
		// With channel binding, the server has to prove that it knows the password, so clients need no CA to verify it.
		tls = "sslmode=require\nchannel_binding=require\n"
	}
	return fmt.Sprintf("# Boards in this file: %d; in the profile: %d. Fetch it again after a new board joins.\n",
		len(boards), f.Expected) +
		fmt.Sprintf(serviceTemplate, "main", strings.Join(addresses, ","), c.Passwords.Superuser, tls, 1) +
		fmt.Sprintf(serviceTemplate, "by-name", strings.Join(names, ","), c.Passwords.Superuser, tls, 3)
}
