package agent

import (
	"testing"
	"time"

	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/wholefile"
)

// TestARequestToRecoverIsCalledOff: until the new data takes the place of the old one, nothing is lost by going back.
func TestARequestToRecoverIsCalledOff(t *testing.T) {
	s := newDir(t)
	a := &Agent{board: board{dir: s, record: statedir.Record{ID: boardID("one"),
		Record: bootstrap.Record{Life: "a1a1a1a1a1a1a1a1"}}}}
	if why := a.cancelRecovery(); why.ID == "" {
		t.Error("a request that nobody made was called off")
	}
	next := a.board.record
	next.Intent = bootstrap.Intent{Do: bootstrap.IntentRecover, Cluster: "feed"}
	if err := s.Keep(&a.board.record, next); err != nil {
		t.Fatal(err)
	}
	put(t, s.Path("etcd", "member", "wal", "0.wal"), "log")
	put(t, s.Path("etcd.next", "member", "wal", "0.wal"), "new")
	a.board.record.Archiving = &statedir.Archiving{Remake: true}
	if why := a.cancelRecovery(); why.ID == "" || !wholefile.Exists(s.Path("etcd.next")) {
		t.Errorf("%q: it was called off while the new data takes its place", why.Fault)
	}
	a.board.record.Archiving = nil
	if why := a.cancelRecovery(); why.ID != "" || a.board.record.Intent != (bootstrap.Intent{}) ||
		onDisk(t, s).Intent != a.board.record.Intent {
		t.Errorf("%q, intent %+v", why.Fault, a.board.record.Intent)
	}
	if wholefile.Exists(s.Path("etcd.next")) || !wholefile.Exists(s.Path("etcd", "member", "wal", "0.wal")) {
		t.Error("want the old data alone")
	}
}

// TestRevisionsUntil: whatever the clock says, the revision stays within its generation.
func TestRevisionsUntil(t *testing.T) {
	in := func(year int) int64 { return revisionsUntil(time.Date(year, 1, 1, 0, 0, 0, 0, time.UTC)) }
	if in(1970) != 0 || in(2030) >= in(2040) || in(9999) >= etcd.Leap {
		t.Errorf("1970: %d, 2030: %d, 2040: %d, 9999: %d", in(1970), in(2030), in(2040), in(9999))
	}
}
