package etcd

import (
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"muster/bootstrap/etcd/internal/embedded"
)

// accessWatch tells whether etcd's access control shuts the agent out, which may then neither change the membership nor
// move leadership, and whether it is off although it should be on. The server is asked inside this process, because the
// same question of a client is an entry in everybody's log.
type accessWatch struct {
	user     string // who the agent is to etcd: the common name of its certificate; "" without TLS
	expected bool   // access control should be on, unless the owner has turned it off
	shutOut  bool
	pending  bool
}

func newAccessWatch(c Config) accessWatch {
	if c.CA == "" {
		return accessWatch{}
	}
	return accessWatch{user: RootUser, expected: c.Access != nil}
}

func (a *accessWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	var shutOut, pending bool
	if !embedded.Attached(s, func() {
		if s.AuthStore().IsAuthEnabled() {
			shutOut = s.AuthStore().IsAdminPermitted(&auth.AuthInfo{Username: a.user}) != nil
		} else if a.expected {
			_, err := s.AuthStore().RoleGet(&pb.AuthRoleGetRequest{Role: offRole})
			pending = err != nil
		}
	}) {
		return
	}
	if shutOut != a.shutOut || pending != a.pending {
		a.shutOut, a.pending = shutOut, pending
		r.send(message{Event: EventAccess, ShutOut: shutOut, AccessPending: pending})
	}
}
