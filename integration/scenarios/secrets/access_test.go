package secrets

import (
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestAccessControl_WithoutTLS has nothing by which an agent could prove who it is: every board says so, until the
// owner switches access control off.
func TestAccessControl_WithoutTLS(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, NoTLS: true})
	f.Etcdctl(c.Leader, "user", "add", "root:secret")
	f.Etcdctl(c.Leader, "user", "grant-role", "root", "root")
	f.Etcdctl(c.Leader, "auth", "enable")
	f.Await("every board warns", f.Boards(), outside.Reports("access", "access/no-tls"),
		outside.Advises("agent etcdctl --user root auth disable"))
	f.Show("while etcd refuses", f.Boards()...)
	f.Etcdctl(c.Leader, fleet.SlowLogin, "--user", "root:secret", "auth", "disable")
	f.Await("all are well", f.Boards(), outside.Settled(3, 1), diagnosis.Lacks("access", "access/no-tls", "access/shuts-out"))
}
