package page

import (
	"strings"
	"testing"

	"muster/agent/control"
)

func TestBackupAgesAreShown(t *testing.T) {
	s := four()
	s.BackupAge = &control.BackupAge{OneCard: true, Copy: control.Freshness{Lag: new(int64(900))},
		Snapshot: control.Freshness{Revision: new(int64(7)), Age: new(int64(7500)), Lag: new(int64(0)),
			Limit: new(int64(45000))}}
	server := open(&board{status: s})
	for path, texts := range map[string][]string{
		"/": {"revision 7, taken 2h5m ago (no changes since)", "on the same disk as its data"},
		"/metrics": {"\nmuster_snapshot_age_seconds 7500\n", "\nmuster_snapshot_lag_seconds 0\n",
			"\nmuster_snapshot_lag_limit_seconds 45000\n", "\nmuster_copy_lag_seconds 900\n"},
	} {
		body := read(server, path).Body.String()
		for _, text := range texts {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %q", path, text)
			}
		}
		if strings.Contains(body, "muster_copy_age") || strings.Contains(body, "muster_copy_lag_limit") {
			t.Errorf("%s has figures of a copy that does not exist", path)
		}
	}
}

func TestABackupOnAnOfflineBoardHasAnAge(t *testing.T) {
	s := four()
	s.BackupAge = &control.BackupAge{OutOfReach: "pi-2", OutOfReachAge: new(int64(7500))}
	if page := read(open(&board{status: s}), "/").Body.String(); !strings.Contains(page, "2h5m ago, and is on pi-2") {
		t.Error(page)
	}
}
