package laptop

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/proxy"
	"muster/internal/testtier"
)

// The firewall counts the connections that it refuses too, so a command that kept trying would keep everyone out.
func TestLaptop_ViaAHostThatLimitsLogins(t *testing.T) {
	testtier.Long(t)
	o := newRemoteOwner(t, 3)
	f := o.Fleet
	o.namesTheHost()
	f.Must(f.Board(5), "sh", "-ec", boards.UfwLimitSSH)
	o.begins("agent status --watch $P")
	o.Says("cat out", 0, "All is well")

	o.types("while ssh "+fleet.SSHHost+" true; do :; done; echo locked out", 0, "locked out")
	before := o.site.Logins()
	o.site.KillSSH()
	f.Within(2*fleet.Patience).Eventually("the command logs in again", func(context.Context) error {
		if o.site.Logins() == before {
			return errors.New("it has not")
		}
		return nil
	})
	o.types("ssh "+fleet.SSHHost+" echo welcome", 0, "welcome")
}

// sshd serves nothing else while it looks a name up.
func TestLaptop_ViaASilentNameServer(t *testing.T) {
	o := newRemoteOwner(t, 3)
	host := o.Fleet.Board(5)
	o.namesTheHost()

	var server net.PacketConn
	if err := host.InNetwork(func() (err error) {
		server, err = net.ListenPacket("udp", "127.0.0.1:53")
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	var asked atomic.Bool
	go func() {
		_, _, err := server.ReadFrom(make([]byte, 1))
		asked.Store(err == nil)
	}()
	host.WriteFile("/etc/resolv.conf", []byte("nameserver 127.0.0.1\n"), 0o644)
	host.WriteFile("/etc/nsswitch.conf", []byte("passwd: files\nhosts: dns\n"), 0o644)
	p := o.profile
	p.Seeds = []string{"first.example.org", "second.example.org"}
	o.WriteFile("/tmp/lab.yaml", p.YAML(), 0o600)

	last := o.Followers[0]
	o.once("agent explain $P"+asking(last), "State of "+last.Hostname)
	last.Unplug()
	o.types("agent status $P || true", 0, o.Leader.Hostname)
	if asked.Load() {
		t.Error("a name was sent to the site although a board's address was known")
	}
}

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
