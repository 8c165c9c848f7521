package etcd

import (
	"go.etcd.io/etcd/server/v3/auth"
	"go.etcd.io/etcd/server/v3/etcdserver"

	"muster/bootstrap/etcd/internal/embedded"
)

// RootUser is etcd's administrator. Access control cannot be enabled without a user of
// this name (v3.7.5 server/auth/store.go, AuthEnable).
const RootUser = "root"

// accessWatch tells whether etcd's access control shuts the agent out: it may then neither
// change the membership nor move leadership. The server is asked inside this process,
// because the same question of a client is an entry in everybody's log.
type accessWatch struct {
	user     string // who the agent is to etcd: the common name of its certificate; "" without TLS
	reported bool
}

func newAccessWatch(c Config) accessWatch {
	if c.CA == "" {
		return accessWatch{}
	}
	return accessWatch{user: RootUser}
}

func (a *accessWatch) poll(s *etcdserver.EtcdServer, r *reporter) {
	out := false
	if s.AuthStore().IsAuthEnabled() {
		done := embedded.Attached(s, func() {
			out = s.AuthStore().IsAdminPermitted(&auth.AuthInfo{Username: a.user}) != nil
		})
		if !done {
			return
		}
	}
	if out != a.reported {
		a.reported = out
		r.send(message{Event: EventAccess, ShutOut: out})
	}
}
