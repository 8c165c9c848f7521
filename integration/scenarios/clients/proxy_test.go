package clients

import (
	"net/netip"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/proxy"
	"muster/integration/scenarios/internal/terminal"
	"muster/internal/testtier"
)

// Without mDNS, only the member list can lead to boards that came after the certificate.
func TestProxy_AllVotersReplaced(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 7)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3, NoMDNS: true}, f.Pick(1, 2, 3)...)
	h := proxy.NewHost(f, c.Leader)
	f.Must(h.Board, "mount", "--bind", "-o", "ro", fleet.ExportDir, fleet.ExportDir)
	h.StartProxy()
	still := h.Hold()
	p.JoinOnly = true
	f.Join(p.YAML(), f.Pick(4, 5, 6)...)
	on := f.Boards()[:6]
	f.Await("three standbys", on, outside.Whole(3, 3))
	for ; len(on) > 3; on = on[1:] {
		f.Must(on[0], "agent", "leave", "--yes")
		boards.Vanish(on[0])
		f.Await("the seat has moved", on[1:], outside.Whole(3, len(on)-4))
		still("a voter was replaced")
	}
	h.StopProxy()
	h.StartProxy()
	still("the proxy restarted")

	h.StopProxy()
	h.StartProxy("--state-dir", fleet.ExportDir)
	h.AwaitLog("cannot reach any voter that has a quorum")
	h.StopProxy()
	h.StartProxy("--state-dir", fleet.ExportDir, "--seed", on[0].Address())
	h.AwaitLog("the proxy cannot save its state")
	still("the proxy has a seed, and no state")
	boards.Vanish(on[0])
	still("the seed lost power")
}

// The directory is that of 0.1.0, so mDNS must do with what the certificate says.
func TestProxy_AllMoved(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	h := proxy.NewHost(f, c.Leader)
	h.Remove(fleet.ExportDir + "/fleet.json")
	h.StartProxy()
	still := h.Hold()
	f.Move(fleet.Prefix("10.78.0.0/16"), f.Boards()...)
	still("all moved")
	f.Await("whole again", c.Voters, outside.Whole(3, 0))
	h.StopProxy()
	f.Move(fleet.Prefix("192.168.7.0/24"), f.Boards()...)
	h.StartProxy()
	still("all moved while the proxy was off")
}

func TestProxy_OtherClusters(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	own, oldCard, stranger := f.Board(1), f.Board(2), f.Board(3)
	p := fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, NoMDNS: true}
	f.Found(p, stranger)
	p.Secret = f.NewSecret()
	f.Found(p, oldCard)
	f.Found(p, own)
	h := proxy.NewHost(f, own)
	h.StartProxy()
	still := h.Hold()

	own.Unplug()
	takeAddress := func(b *boards.Board) {
		b.SetAddress(netip.MustParsePrefix(own.Address() + "/16"))
		h.IP("neigh flush all")
	}
	h.MustServeNobody(func() {
		takeAddress(oldCard)
		h.AwaitLog("serves a different cluster")
		h.StopProxy()
		h.StartProxy("--state-dir", "/tmp/empty")
		h.AwaitLog("serves a different cluster")
		boards.Vanish(oldCard)
		takeAddress(stranger)
		h.AwaitLog("uses a different secret")
	})
	boards.Vanish(stranger)
	own.Plug()
	h.IP("neigh flush all")
	still("its own board is back")
	t.Log(h.Log())
}

func TestProxy_LaterGeneration(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 3, Voters: 3}, f.Pick(1, 2, 3)...)
	h, off := proxy.NewHost(f, c.Leader), c.Followers
	h.StartProxy()
	h.Puts()
	boards.Vanish(off...)
	gone := []string{"--gone", off[0].Hostname, "--gone", off[1].Hostname}
	f.Within(2*fleet.Patience).MayRecover(c.Leader, gone...)
	f.Must(c.Leader, "agent", append([]string{"recover", "--yes"}, gone...)...)
	h.AwaitLog("(generation 2)")
	still := h.Hold()

	c.Leader.Unplug()
	h.MustServeNobody(func() {
		f.Return(off...)
		f.Within(fleet.Vouching+fleet.Patience).Await("the old cluster works again", off, outside.HasQuorum)
		h.AwaitLog("serves a different cluster")
		h.StopProxy()
		h.StartProxy() // its directory still names the old cluster
		h.AwaitLog("serves a different cluster")
	})
	c.Leader.Plug()
	still("both generations work")
}

func TestProxy_Certificates(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	h := proxy.NewHost(f, b, "--gateway")
	h.Remove(fleet.ExportDir + "/fleet.json") // so that it must ask for the generation too
	h.StartProxy()
	h.Puts()
	shell := terminal.At(f, h.Board)
	shell.Says("agent proxy web", 1, "address already in use", "--port")
	shell.Says("agent proxy web --port 2479 --env patroni", 0, "127.0.0.1:2479", "use_proxies: true", "/tmp/web/key.pem")
	shell.Says("agent proxy web --port 70000", 2, "between 1 and 65535")
	shell.Says("agent proxy web --seed 'a b'", 2, "not an IP address or a host name")
	shell.Says("agent proxy -", 2, "standard input")
	shell.Says("agent proxy nowhere", 2, "/tmp/nowhere/ca.pem")
	shell.Says("agent proxy web.tar", 2, "not a directory")
	for _, file := range []string{"ca.pem", "cert.pem", "key.pem", "env", "fleet.json"} {
		shell.Says("rm -rf bad; cp -r web bad; echo x >bad/"+file+"; agent proxy bad", 2, file)
	}

	f.Must(b, "agent", "cert", "revoke", "web")
	h.AwaitLog("probably been revoked")
	f.Export(b, h.Board)
	h.AwaitLog("the certificate directory has changed")
	h.Puts()
	t.Log(h.Log(), f.Must(h.Board, "cat", fleet.ExportDir+"/fleet.json"))
}

func TestProxy_Rotation(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 2)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, b)
	h := proxy.NewHost(f, b)
	h.StartProxy()
	still := h.Hold()
	f.ChangeSecret(b, "rotate", "--yes")
	still("both secrets work")
	f.ChangeSecret(b, "rotate", "--finish", "--yes")
	h.AwaitLog("a secret rotation has invalidated the certificate")
	f.Export(b, h.Board)
	h.Puts()
}
