package applications

import (
	"slices"
	"time"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// Access returns the owner's last choice about access control that this board has heard of.
func (i *Issuer) Access() control.AccessChoice {
	i.mu.Lock()
	defer i.mu.Unlock()
	return i.record.Access
}

// HearAccess stores a choice, unless this board has a later one.
func (i *Issuer) HearAccess(choice control.AccessChoice) error {
	i.mu.Lock()
	defer i.mu.Unlock()
	next := i.record
	if next.Access = next.Access.Merge(choice); next.Access == i.record.Access {
		return nil
	}
	return i.keep(next)
}

// Applications returns those that have a certificate which is not revoked, by name. A certificate that has expired, or
// has ended with a secret, counts too, because its renewal keeps the roles.
func (i *Issuer) Applications() (all []etcd.Application) {
	register, _ := i.Known()
	for _, c := range i.List() {
		if !c.Revoked {
			all = append(all, etcd.Application{Name: c.Name, Password: register.password(c.Name)})
		}
	}
	return slices.Compact(all)
}

// RevokedSince returns the applications that had a certificate in an earlier register, and whose certificates have all
// been revoked since. One that was already revoked then is left out, because the owner may have reused its name in etcd.
func (r Register) RevokedSince(earlier Register) (names []string) {
	for _, e := range earlier {
		i, there := r.find(e.Serial)
		reissued := func(other Entry) bool { return other.Name == e.Name && !other.Revoked }
		if !e.Revoked && there && r[i].Revoked && !slices.ContainsFunc(r, reissued) {
			names = append(names, r[i].Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Audit compares the certificates that work with etcd's users.
func Audit(users control.Users, issued []control.Certificate, now time.Time) (audit control.AccessAudit) {
	for _, c := range issued {
		at := slices.IndexFunc(users.Users, func(u control.User) bool { return u.Name == c.Name })
		switch {
		case !c.Works(now):
		case at < 0 && users.On:
			audit.Missing = append(audit.Missing, c.Name)
		case at >= 0 && users.Users[at].Admin:
			audit.Admins = append(audit.Admins, c.Name)
		}
	}
	return control.AccessAudit{Admins: slices.Compact(audit.Admins), Missing: slices.Compact(audit.Missing)}
}
