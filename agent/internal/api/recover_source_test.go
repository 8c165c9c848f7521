package api

import (
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

func TestAStandbyLetsAVoterJudgeARecovery(t *testing.T) {
	standby := control.Report{Board: "a", Name: "a", Role: "standby"}
	voter := control.Report{Board: "b", Name: "b", Role: "voter"}
	survivor := control.Report{Board: "c", Name: "c", Role: "voter", LastEntry: &bootstrap.Mark{Term: 2, Index: 9}}
	for name, c := range map[string]struct {
		reports    []control.Report
		from, want string
	}{
		"the cluster works":   {reports: []control.Report{standby, voter}, want: "b"},
		"a voter is asked":    {reports: []control.Report{voter, standby}, want: "b"},
		"there is a survivor": {reports: []control.Report{standby, voter, survivor}, want: "c"},
		"a snapshot is named": {reports: []control.Report{standby, voter}, from: "0001-7", want: "a"},
		"a board is named":    {reports: []control.Report{standby, voter}, from: "a", want: "a"},
		"no voter answers":    {reports: []control.Report{standby}, want: "a"},
	} {
		if source, _ := chooseSource(&bootstrap.Succession{From: c.from}, c.reports); source.Name != c.want {
			t.Errorf("%s: %s is chosen, want %s", name, source.Name, c.want)
		}
	}
}
