package doctor

import (
	"slices"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
)

func TestDoctorCountsTheVotersAtWork(t *testing.T) {
	for name, c := range map[string]struct {
		wanted string
		plant  func(*world)
		says   string
	}{
		"all work":           {"3", func(*world) {}, ""},
		"no profile":         {"", func(*world) {}, ""},
		"two seats are free": {"5", func(*world) {}, "the profile sets `voters: 5`, but the cluster is running with only 3"},
		"a voter has no leader": {"3", func(w *world) { w.Connectivity[1].Quorum = new(false) },
			"the profile sets `voters: 3`, but the cluster is running with only 2"},
		"the asker has never met a voter": {"3", func(w *world) {
			w.Boards, w.Listed, w.Connectivity = w.Boards[:2], w.Listed[:2], w.Connectivity[:2]
			delete(w.Connectivity[0].Paths, id(3))
			delete(w.Connectivity[1].Paths, id(3))
		}, "the profile sets `voters: 3`, but the cluster is running with only 2"},
		"an etcd is not ready": {"3", func(w *world) { w.Connectivity[1].Quorum, w.Boards[1].Standing = nil, "busy" },
			"the profile sets `voters: 3`, but the cluster is running with only 2"},
		"a voter is late":       {"3", func(w *world) { w.Boards, w.Connectivity = w.Boards[:2], w.Connectivity[:2] }, ""},
		"a voter is known gone": {"3", func(w *world) { w.stop(control.Dropped, 3) }, ""},
	} {
		w := healthy(4)
		c.plant(w)
		for i := range w.Boards {
			w.Boards[i].Settings = map[string]string{"voters": c.wanted}
		}
		all, says := findings(w.Reports), ""
		if i := slices.IndexFunc(all, func(f Finding) bool { return f.ID == "voters" && f.Grade == problem.Weak }); i >= 0 {
			says = all[i].Fault
		}
		if says != c.says {
			t.Errorf("%s: %q, want %q: %+v", name, says, c.says, all)
		}
	}
}

// Only the peer port of such a voter is probed. A machine that refuses the connection has power.
func TestAVoterThatNobodyHasMet(t *testing.T) {
	for outcome, want := range map[control.Outcome]string{control.Dropped: "gone", control.Rejected: "agent"} {
		w := healthy(4)
		w.stop(outcome, 3)
		w.Listed[2].Alive = false
		w.change(0, 3, func(p *control.Path) { *p = control.Path{Peer: outcome} })
		if got := findings(w.Reports)[0]; got.ID != want {
			t.Errorf("%+v, want the check %s", got, want)
		}
	}
}
