package doctor

import (
	"fmt"
	"slices"
	"testing"

	"muster/agent/control"
)

// neverMet leaves two boards without any probe of each other.
func (w *world) neverMet(a, b int) {
	delete(w.Surveys[a-1].Paths, id(b))
	delete(w.Surveys[b-1].Paths, id(a))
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
	const apart = "broken port [pi-2 pi-3] pi-2 and pi-3 do not reach each other"
	// Voters probe each other's peer ports by the member list.
	byList := func(w *world) {
		w.neverMet(2, 3)
		w.Listed[2].Member = "33"
		w.Surveys[1].Paths["33"] = control.Path{Peer: control.Dropped}
	}
	for _, tt := range []struct {
		name   string
		boards int
		plant  func(*world)
		want   []string
	}{
		{"all were probed", 9, func(*world) {}, []string{"ok port [] 9 boards reach each other's ports"}},
		{"a large fleet probes some", 12, func(*world) {}, []string{"ok port [] 12 boards reach the ports that they " +
			"probed: those of voters and of a few other boards each"}},
		{"older voters that have never met", 3, func(w *world) { w.neverMet(2, 3) },
			[]string{"unknown port [pi-2 pi-3] pi-2 has not probed the ports of pi-3"}},
		{"in a large fleet", 12, func(w *world) { w.neverMet(2, 3) },
			[]string{"unknown port [pi-2 pi-3] pi-2 has not probed the ports of pi-3"}},
		{"standbys that have never met", 6, func(w *world) { w.neverMet(4, 5); w.neverMet(4, 6) },
			[]string{"unknown port [pi-4 pi-5 pi-6] pi-4 has not probed the ports of pi-5. More paths between pi-4, " +
				"pi-5 and pi-6 are not known either"}},
		{"voters that have never met", 3, byList, []string{apart}},
		{"of which one does not answer the asker", 3, func(w *world) { byList(w); w.loseReports(3); w.loseSurvey(3) },
			[]string{apart}},
		{"voters that have lost each other", 3, func(w *world) { w.isolate(2, 3) }, []string{apart}},
		{"a standby on the same Wi-Fi", 4, func(w *world) { w.isolate(2, 3); w.isolate(2, 4); w.isolate(3, 4) },
			[]string{"broken port [pi-2 pi-3 pi-4] pi-2 and pi-3 do not reach each other. More paths between pi-2, " +
				"pi-3 and pi-4 fail in the same way"}},
		{"the closed port of a board that needs help", 3, func(w *world) { w.needs(2, "clone"); w.change(0, 2, peer) },
			nil},
	} {
		w := healthy(tt.boards)
		tt.plant(w)
		var got []string
		for _, f := range Examine(w.Reports) {
			if f.Check == "port" || f.Check == "silent" || f.Check == "gone" {
				got = append(got, fmt.Sprintf("%s %s %v %s", f.Grade, f.Check, f.Boards, f.Text))
			}
		}
		if !slices.Equal(got, tt.want) {
			t.Errorf("%s:\ngot  %q\nwant %q", tt.name, got, tt.want)
		}
	}
}
