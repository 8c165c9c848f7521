package api

import (
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

// Standby a is asked, and standby b has a snapshot that is newer than the data of voter c.
func TestTheChosenBoardGetsTheRequest(t *testing.T) {
	survivor := control.Report{Board: "c", Role: "voter", LastEntry: &bootstrap.LogPosition{Term: 2, Index: 20}}
	voter := control.Report{Board: "c", Role: "voter"}
	for name, c := range map[string]struct {
		third           control.Report
		offline         bool
		board, snapshot string
		check           bool
	}{
		"the snapshot is used":                {third: survivor, board: "b", snapshot: "0002-51"},
		"a refused recovery only checks":      {third: survivor, offline: true, board: "c", check: true},
		"a voter says why there is no source": {third: voter, offline: true, board: "c"},
	} {
		var s bootstrap.State
		s.Self = bootstrap.Self{ID: "a", Name: "a"}
		s.Disk = bootstrap.Disk{State: bootstrap.DiskEmpty, Cluster: "beef"}
		s.Peers = []bootstrap.Peer{{ID: "b", Name: "b", Alive: !c.offline, Snapshot: 51}}
		s.Ledger.Snapshots = []bootstrap.StoredSnapshot{{Board: "b", Snapshot: "0002-51", Cluster: "beef", Revision: 51,
			Applied: bootstrap.LogPosition{Term: 2, Index: 60}}}
		reports := []control.Report{{Board: "a", Role: "standby"}, c.third}
		asked := control.Recovery{Replace: true}
		s.Succession = successionOf(asked, reports)
		choice := bootstrap.ChooseSource(s, "", respondents(reports))
		f := recoveryRequest(asked, choice)
		if choice.Board != c.board || f.From != c.snapshot || f.Check != c.check {
			t.Errorf("%s: %s gets the request %+v", name, choice.Board, f)
		}
		if r := f.Request; (r != nil) != (c.snapshot != "") || r != nil && (r.From != c.snapshot || !r.Replace) {
			t.Errorf("%s: the operator's request is forwarded as %+v", name, r)
		}
	}
}
