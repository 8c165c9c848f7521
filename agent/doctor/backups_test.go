package doctor

import (
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
)

func TestDataWithoutASnapshotIsNotOK(t *testing.T) {
	none, minute, day := new(int64(0)), new(int64(60)), new(int64(86400))
	for name, c := range map[string]struct {
		snapshot control.Freshness
		want     string
	}{
		"nothing written": {control.Freshness{Lag: none, Limit: day}, "ok no snapshot is needed yet"},
		"written":         {control.Freshness{Lag: minute, Limit: day}, "weak no verified snapshot yet"},
		"never scheduled": {control.Freshness{Lag: minute}, "weak no verified snapshot yet"},
		"taken":           {control.Freshness{Revision: new(int64(7)), Lag: minute, Limit: day}, "ok last verified"},
		"overdue":         {control.Freshness{Lag: day, Limit: minute}, ""}, // the boards warn of it
		"not known":       {control.Freshness{Limit: day}, ""},
	} {
		all, got := backups(control.Reports{BackupAge: &control.BackupAge{Snapshot: c.snapshot}}), ""
		if i := slices.IndexFunc(all, func(f Finding) bool { return f.ID == "backup/snapshot" }); i >= 0 {
			got = string(all[i].Grade) + " " + all[i].Fault
		}
		if !strings.HasPrefix(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
