package doctor

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
)

func (w *world) lose(a, b, percent int) {
	count := func(p *control.Path) { p.Counted, p.Lost = true, percent }
	w.change(a, b, count)
	w.change(b, a, count)
}

func TestLossAndClosedPorts(t *testing.T) {
	var closed map[netip.AddrPort]netip.Addr
	laptop := func(*world) { closed[netip.MustParseAddrPort("10.0.0.2:2379")] = netip.MustParseAddr("10.9.0.1") }
	on := func(p *control.Path) { p.Host = control.Passed }
	for name, c := range map[string]struct {
		plant       func(*world)
		want, words string
	}{
		"a little loss": {func(w *world) { w.lose(1, 0, 4) }, "", ""},
		"one link":      {func(w *world) { w.lose(1, 0, 28) }, "link/loss[pi-1]", "of pi-1 is losing packets: about 28%"},
		"two links":     {func(w *world) { w.lose(2, 0, 15); w.lose(4, 0, 15) }, "link/loss[pi-2 pi-4]", "the network links of"},
		"one path":      {func(w *world) { w.lose(1, 2, 15) }, "link/loss[pi-1 pi-2]", "between pi-1 and pi-2"},
		"all links":     {func(w *world) { w.lose(0, 0, 15) }, "link/loss[pi-1 pi-2 pi-3 pi-4]", "that they share"},
		"its answers are lost": {func(w *world) { w.lose(2, 0, 15); w.loseConnectivity(2); w.loseReports(2) },
			"link/loss[pi-2]", ""},
		"probes fail by chance": {func(w *world) {
			w.lose(2, 0, 15)
			w.change(0, 2, peer)
			w.change(2, 1, large)
			w.warn("link/loss", "packets get lost", 1, 2)
		}, "link/loss[pi-2]", ""},
		"and a firewall there": {func(w *world) { w.lose(2, 0, 15); w.change(0, 2, peer); w.warn("port/peer", "", 1, 3) },
			"port[pi-2]link/loss[pi-2]", ""},
		"and one elsewhere": {func(w *world) { w.lose(4, 0, 15); w.change(0, 2, peer) }, "port[pi-2]link/loss[pi-4]", ""},
		"all ports dropped": {func(w *world) { w.stop(control.Dropped, 2); w.change(0, 2, on); w.mute(2) },
			"port[pi-2]", "7946/udp"},
		"by the asker": {func(w *world) { w.stop(control.Dropped, 2, 3, 4); w.change(1, 0, on) }, "cut-off[pi-1]", "firewall"},
		"on the way in": {func(w *world) { w.stop(control.Passed, 2, 3, 4); w.warn("port/gossip", "", 1) },
			"port[pi-1]", "2380/tcp"},
		"closed to the laptop": {laptop, "port/remote[pi-2]", "2379/tcp from 10.9.0.1/32"},
		"because it is off":    {func(w *world) { laptop(w); w.stop(control.Dropped, 2) }, "gone[pi-2]", ""},
	} {
		w, got := healthy(4), ""
		closed = map[netip.AddrPort]netip.Addr{}
		w.lose(0, 0, 0)
		c.plant(w)
		for _, s := range w.Connectivity {
			delete(s.Paths, s.Board)
		}
		var sent control.Reports
		if text, err := json.Marshal(w.Reports); err != nil || json.Unmarshal(text, &sent) != nil {
			t.Fatalf("%s: %s, %v", name, text, err)
		}
		all := Diagnose(Observations{Reports: sent, Closed: closed}).Findings
		for _, f := range all {
			if f.Grade != problem.Fine {
				got += fmt.Sprint(f.ID, f.Boards)
			}
		}
		if got != c.want || !strings.Contains(fmt.Sprint(all), c.words) {
			t.Errorf("%s: want %s %q: %+v", name, c.want, c.words, all)
		}
	}
}

func TestClosedPortBehindAnSSHHost(t *testing.T) {
	closed := map[netip.AddrPort]netip.Addr{netip.MustParseAddrPort("10.0.0.2:2379"): {}}
	all := fmt.Sprint(Diagnose(Observations{Reports: healthy(4).Reports, Closed: closed, Via: "pi@shop"}).Findings)
	if !strings.Contains(all, "the ssh host pi@shop cannot reach TCP port 2379 on pi-2") ||
		!strings.Contains(all, "PermitOpen") || strings.Contains(all, "add a route") {
		t.Error(all)
	}
}
