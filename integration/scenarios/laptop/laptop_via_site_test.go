package laptop

import (
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/internal/testtier"
)

// The firewall counts the connections that it refuses too, so a command that kept trying would keep everyone out.
func TestLaptop_ViaAHostThatLimitsLogins(t *testing.T) {
	testtier.Long(t)
	o := newRemoteOwner(t, 3)
	f := o.Fleet
	o.namesTheHost()
	f.Etcdctl(o.Leader, "put", "greeting", "hello")
	f.Must(f.Board(5), "sh", "-ec", boards.UfwLimitSSH)
	o.begins("agent etcdctl $P watch --rev 1 greeting")
	o.Says("cat out", 0, "hello")

	o.types("while ssh "+fleet.SSHHost+" true; do :; done; echo locked out", 0, "locked out")
	o.site.KillSSH()
	f.Etcdctl(o.Leader, "put", "greeting", "meanwhile")
	o.patiently().Says("cat out", 0, "meanwhile")
	o.types("ssh "+fleet.SSHHost+" echo welcome", 0, "welcome")
}
