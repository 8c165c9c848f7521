package doctor

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
)

func TestDoctorSaysWhatStatusKnowsOfALostQuorum(t *testing.T) {
	stop := func(as control.Outcome) func(*world) {
		return func(w *world) { w.stop(as, 2, 3); w.noQuorum() }
	}
	lonelyStandby := func(w *world) {
		w.Boards, w.Listed, w.Connectivity = w.Boards[3:4], w.Listed[3:4], []control.Connectivity{{Board: id(4)}}
	}
	missing := control.Outage{Cause: control.OutageVoters, Steps: problem.Hint("hint\n[clue] clue\n[last-resort] recover").Steps}
	for name, c := range map[string]struct {
		plant   func(*world)
		outage  control.Outage
		check   string
		endsIn  []string
		recover bool
	}{
		"two have just gone":       {stop(control.Dropped), control.Outage{Cause: control.OutageVoters}, "gone", nil, false},
		"two have stayed away":     {stop(control.Dropped), missing, "gone", []string{"clue", "recover"}, true},
		"their agents are stopped": {stop(control.Rejected), missing, "agent", []string{"clue"}, false},
		"a standby finds nobody": {lonelyStandby, control.Outage{Cause: control.OutageUnanswered, Hint: "hint; clue"},
			"lost-quorum", []string{"hint; clue"}, false},
		"data is gone, and boards are off": {stop(control.Dropped),
			control.Outage{Cause: control.OutageData, Hint: "disks; recover"}, "lost-quorum", []string{"disks; recover"}, true},
	} {
		w := healthy(5)
		c.plant(w)
		w.Outage = &c.outage
		got := findings(w.Reports)[0]
		end := got.Remedy.Steps.Lines()[max(len(got.Remedy.Steps.Lines())-len(c.endsIn), 0):]
		if got.ID != c.check || got.Grade != problem.Broken || !slices.Equal(end, c.endsIn) ||
			strings.Contains(strings.Join(got.Remedy.Steps.Lines(), " "), "recover") != c.recover {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestDoctorPutsARestoreWithEtcdutlFirst(t *testing.T) {
	w := healthy(4)
	w.noQuorum()
	for i := range 3 {
		w.Listed[i].Voter = false // their member IDs are not in the fleet's list
		b := &w.Boards[i]
		b.Role, b.Standing, b.State, b.Cause = "none", "wrong", "clone", problem.RestoredByHand.Code
		b.Why, b.Hint = "another cluster", "yield"
	}
	w.Outage = &control.Outage{Cause: control.OutageData, Text: "restored", Hint: "ask them"}
	d := Diagnose(Observations{Reports: w.Reports})
	broken := slices.DeleteFunc(d.Findings, func(f Finding) bool { return !isBroken(f) })
	if d.Outage.Text != "restored" || len(broken) != 1 || broken[0].Remedy.Cause != problem.RestoredByHand.Code {
		t.Errorf("%s: %+v", d.Outage.Text, broken)
	}
}
