package etcd

import (
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// accessWatch tells whether etcd's access control shuts the agent out, which may then neither change the membership nor
// move leadership, and what the agents have to do about it. The server is asked inside this process, because the
// same question of a client is an entry in everybody's log.
type accessWatch struct {
	user     string // who the agent is to etcd: the common name of its certificate; "" without TLS
	expected bool   // access control should be on, unless the owner has turned it off
	shutOut  bool
	duty     bootstrap.AccessDuty
}

func newAccessWatch(c Config) accessWatch {
	if c.CA == "" {
		return accessWatch{}
	}
	return accessWatch{user: RootUser, expected: c.Access != nil}
}

func (a *accessWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	var shutOut bool
	var duty bootstrap.AccessDuty
	if !embedded.Attached(s, func() {
		shutOut = s.AuthStore().IsAdminPermitted(&auth.AuthInfo{Username: a.user}) != nil
		if a.expected {
			records := storedAccess(s.AuthStore())
			duty = bootstrap.AccessDuty{Pending: records.pending(), Lagging: records.lagging()}
		}
	}) {
		return
	}
	if shutOut != a.shutOut || duty != a.duty {
		a.shutOut, a.duty = shutOut, duty
		r.send(message{Event: EventAccess, ShutOut: shutOut, AccessDuty: duty})
	}
}
