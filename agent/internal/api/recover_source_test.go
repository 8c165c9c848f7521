package api

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

func TestAStandbyLetsAVoterJudgeARecovery(t *testing.T) {
	standby := control.Report{Board: "a", Name: "a", Role: "standby"}
	voter := control.Report{Board: "b", Name: "b", Role: "voter"}
	survivor := control.Report{Board: "c", Name: "c", Role: "voter", LastEntry: &bootstrap.LogPosition{Term: 2, Index: 9}}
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
		if p := planRecovery(bootstrap.State{}, control.Recovery{From: c.from}, c.reports); p.source.Name != c.want {
			t.Errorf("%s: %s is chosen, want %s", name, p.source.Name, c.want)
		}
	}
}

func TestRecoveryGoesToTheBoardWithTheNewestSnapshot(t *testing.T) {
	for name, c := range map[string]struct {
		from                     string
		offline, older           bool
		board, snapshot, refusal string
	}{
		"no source is named":       {board: "b", snapshot: "0002-51"},
		"the snapshot is named":    {from: "0002-51", board: "b", snapshot: "0002-51"},
		"the survivor is named":    {from: "a", offline: true, board: "a"},
		"its board is offline":     {offline: true, board: "a", refusal: "b is offline"},
		"its board is rolled back": {older: true, board: "a", refusal: "upgrade"},
	} {
		var s bootstrap.State
		s.Self = bootstrap.Self{ID: "a", Name: "a"}
		s.Disk = bootstrap.Disk{State: bootstrap.DiskMember, Cluster: "beef"}
		s.Peers = []bootstrap.Peer{{ID: "b", Name: "b", Alive: !c.offline, Snapshot: 51}}
		s.Ledger.Snapshots = []bootstrap.StoredSnapshot{{Board: "b", Snapshot: "0002-51", Cluster: "beef", Revision: 51,
			Applied: bootstrap.LogPosition{Term: 2, Index: 60}}}
		reports := []control.Report{{Board: "a", Name: "a", LastEntry: &bootstrap.LogPosition{Term: 2, Index: 20}}}
		if !c.offline {
			reports = append(reports, control.Report{Board: "b", Name: "b", RanksSources: !c.older})
		}
		p := planRecovery(s, control.Recovery{From: c.from}, reports)
		if p.board != c.board || p.request.From != c.snapshot || p.request.Unnamed != (c.from == "" && c.snapshot != "") {
			t.Errorf("%s: %s gets the request %+v", name, p.board, p.request)
		}
		// A survivor with 0.5.0 would carry out anything but a check.
		if refusal := p.refusal.Text(); !strings.Contains(refusal, c.refusal) || p.request.Check != (c.refusal != "") {
			t.Errorf("%s: refused with %q, want %q, and the request is %+v", name, refusal, c.refusal, p.request)
		}
	}
}
