package database

import (
	"net/netip"
	"time"

	"muster/agent/control"
)

const (
	sqlPort = 5432
	// primaryGrace is how long sessions outlast a report that there is no primary. The primary's agent may only be
	// restarting, which does not disturb PostgreSQL.
	primaryGrace = 10 * time.Second
)

// primary is the server that the proxy uses. The zero value means none.
type primary struct {
	name    string
	at      netip.AddrPort
	missing time.Time // since when the status has been saying that it is not the primary; zero: it has not
}

// after returns the primary to use after a status. It stays if the status cannot tell, as when etcd has no quorum.
func (p primary) after(s control.Status, now time.Time) primary {
	db := s.PostgreSQL
	if db != nil && db.Primary != nil {
		if at := onlineAt(s, *db.Primary); at.IsValid() {
			return primary{name: *db.Primary, at: netip.AddrPortFrom(at, sqlPort)}
		}
	}
	replaced := db != nil && db.Primary != nil && *db.Primary != p.name
	switch {
	case !p.at.IsValid(), replaced:
		return primary{}
	case knowsPrimary(s) && db.Primary == nil, !onlineAt(s, p.name).IsValid():
		if p.missing.IsZero() {
			p.missing = now
		}
		if now.Sub(p.missing) >= primaryGrace {
			return primary{}
		}
	default:
		p.missing = time.Time{}
	}
	return p
}

// knowsPrimary reports whether a status says which board is the primary, or that none is.
func knowsPrimary(s control.Status) bool {
	return s.PostgreSQL != nil && (s.PostgreSQL.Primary != nil || s.PostgreSQL.Writable != nil)
}

// onlineAt returns the address of a board that is online, or the zero value.
func onlineAt(s control.Status, name string) netip.Addr {
	for _, b := range s.Boards {
		if b.Name == name && b.Alive && b.Address != nil {
			at, _ := netip.ParseAddr(*b.Address)
			return at
		}
	}
	return netip.Addr{}
}
