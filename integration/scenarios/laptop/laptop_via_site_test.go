package laptop

import (
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/proxy"
	"muster/internal/testtier"
)

func TestLaptop_ViaProxy(t *testing.T) {
	testtier.Long(t)
	o := newRemoteOwner(t, 3)
	o.Fleet.Export(o.Leader, o.Board)
	o.types("agent proxy web --via ssh://127.0.0.1:1", 3, "ssh cannot connect to")
	o.site.SetRoundTrip(600 * time.Millisecond)
	h := proxy.Host{Board: o.Board, Fleet: o.Fleet}
	h.StartProxy("--via", fleet.SSHHost)
	still := h.Hold()
	if n := o.site.Logins(); n != 1 {
		t.Errorf("%d logins", n)
	}
	o.site.KillSSH()
	still("ssh was killed")
	boards.Vanish(o.on[0]) // clients get the voter with the lowest address
	still("its member lost power")
	h.StopProxy()
	o.leavesNothing()
}
