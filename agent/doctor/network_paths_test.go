package doctor

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

// neverMet leaves two boards without any probe of each other.
func (w *world) neverMet(a, b int) {
	delete(w.Connectivity[a-1].Paths, id(b))
	delete(w.Connectivity[b-1].Paths, id(a))
}

// isolate lets nothing pass between two boards.
func (w *world) isolate(a, b int) {
	drop := func(p *control.Path) {
		fail(control.Dropped, &p.Gossip, &p.UDP, &p.Large, &p.Back, &p.Client, &p.Peer)
	}
	w.change(a, b, drop)
	w.change(b, a, drop)
}

func TestOnlyProbedPathsAreCalledOpen(t *testing.T) {
	const split = "broken port [pi-2 pi-3] pi-2 and pi-3 cannot reach each other"
	// Voters probe each other's peer ports by the member list.
	byList := func(w *world) {
		w.neverMet(2, 3)
		w.Listed[2].Member = "33"
		w.Connectivity[1].Paths["33"] = control.Path{Peer: control.Dropped}
	}
	for _, tt := range []struct {
		name   string
		boards int
		plant  func(*world)
		want   []string
	}{
		{"all were probed", 9, func(*world) {}, []string{"ok port [] 9 boards can reach each other's ports"}},
		{"a large fleet probes some", 12, func(*world) {}, []string{"ok port [] 12 boards can reach all ports that " +
			"they tested (each board tests the voters and a few other boards)"}},
		{"voters that have never met", 3, func(w *world) { w.neverMet(2, 3) },
			[]string{"unknown port [pi-2 pi-3] pi-2 has not tested its connections to pi-3"}},
		{"in a large fleet", 12, func(w *world) { w.neverMet(2, 3) },
			[]string{"unknown port [pi-2 pi-3] pi-2 has not tested its connections to pi-3"}},
		{"standbys that have never met", 6, func(w *world) { w.neverMet(4, 5); w.neverMet(4, 6) },
			[]string{"unknown port [pi-4 pi-5 pi-6] pi-4 has not tested its connections to pi-5. Other connections " +
				"between pi-4, pi-5 and pi-6 have not been tested either"}},
		{"voters that have never met", 3, byList, []string{split}},
		{"of which one does not answer the asker", 3, func(w *world) { byList(w); w.loseReports(3); w.loseConnectivity(3) },
			[]string{split}},
		{"voters that have lost each other", 3, func(w *world) { w.isolate(2, 3) }, []string{split}},
		{"a standby on the same Wi-Fi", 4, func(w *world) { w.isolate(2, 3); w.isolate(2, 4); w.isolate(3, 4) },
			[]string{"broken port [pi-2 pi-3 pi-4] pi-2 and pi-3 cannot reach each other. Other connections between " +
				"pi-2, pi-3 and pi-4 fail in the same way"}},
		{"the closed port of a board that needs help", 3, func(w *world) { w.needs(2, "clone"); w.change(0, 2, peer) },
			nil},
	} {
		w := healthy(tt.boards)
		tt.plant(w)
		var got []string
		for _, f := range findings(w.Reports) {
			if f.ID == "port" || f.ID == "silent" || f.ID == "gone" {
				got = append(got, fmt.Sprintf("%s %s %v %s", f.Grade, f.ID, f.Boards, f.Fault))
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s:\ngot  %q\nwant %q", tt.name, got, tt.want)
		}
	}
}

func portFindings(w *world) (got []string) {
	for _, f := range findings(w.Reports) {
		if strings.HasPrefix(f.ID, "port") {
			got = append(got, fmt.Sprintf("%s %s %v", f.Grade, f.ID, f.Boards))
		}
	}
	return got
}

func TestABusyBoardIsNoFirewall(t *testing.T) {
	unanswered := func(p *control.Path) { fail(control.Dropped, &p.UDP, &p.Large) }
	unheard := func(p *control.Path) { p.Back = control.Dropped }
	for name, c := range map[string]struct {
		plant func(*world)
		want  []string
	}{
		"it echoes nothing, and its own probes pass later": {
			func(w *world) { w.change(0, 4, unanswered); w.change(4, 0, unheard) }, nil},
		"one pair probes at different times": {
			func(w *world) { w.change(2, 4, unanswered); w.change(4, 2, unheard) }, nil},
		"it was too busy for its own probes": {func(w *world) {
			w.change(0, 4, unanswered)
			w.change(4, 0, func(p *control.Path) { fail(control.NotProbed, &p.UDP, &p.Large, &p.Back) })
		}, nil},
		"all were": {func(w *world) {
			w.change(0, 0, func(p *control.Path) { fail(control.NotProbed, &p.UDP, &p.Large, &p.Back) })
		}, nil},
		"the echoes that count losses pass": {func(w *world) {
			w.dropUDP(2, 4)
			w.change(4, 2, func(p *control.Path) { p.Counted = true })
		}, nil},
		"a firewall": {func(w *world) { w.dropUDP(0, 4) }, []string{"broken port [pi-4]"}},
	} {
		w := healthy(6)
		if c.plant(w); !slices.Equal(portFindings(w), c.want) {
			t.Errorf("%s: got %q, want %q", name, portFindings(w), c.want)
		}
	}
}

func TestDoctorAgreesWithStatusOnHandshakesThatStall(t *testing.T) {
	w := healthy(6)
	w.warn("port/large", "handshakes stall", 2)
	for _, step := range []struct {
		name  string
		plant func()
		want  string
	}{
		{"they pass again, which ends the warning", func() {}, "ok port []"},
		{"they still stall", func() { w.change(2, 3, func(p *control.Path) { p.Peer = control.Stalled }) },
			"broken port/large [pi-2]"},
		{"datagrams show the cause", func() { w.change(0, 3, large) }, "broken port/large [pi-3]"},
	} {
		if step.plant(); !slices.Equal(portFindings(w), []string{step.want}) {
			t.Errorf("%s: got %q, want %q", step.name, portFindings(w), step.want)
		}
	}
}
