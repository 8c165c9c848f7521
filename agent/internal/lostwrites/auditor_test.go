package lostwrites

import (
	"context"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"muster/agent/control"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/founding"
)

// unreachable fails so many comparisons, and then finds no difference.
type unreachable struct {
	times int
	asked control.Restoring
}

func (u *unreachable) Restore(_ context.Context, how control.Restoring, _ func(control.Difference) error) (control.Restored,
	error) {
	u.asked = how
	if u.times--; u.times >= 0 {
		return control.Restored{}, context.DeadlineExceeded
	}
	return control.Restored{}, nil
}

func TestOneFailedComparisonIsNoLoss(t *testing.T) {
	l, dir := openLedger(t)
	auditor, cluster := NewAuditor(nil, l, dir, zerolog.Nop()), &unreachable{times: 3}
	auditor.backups = cluster
	entry := bootstrap.LostWrites{Board: "a", Archive: "0001-recover", Since: 902}
	for i, want := range []int{0, 0, 1, 0} {
		auditor.retries.Store(false)
		err := auditor.examine(t.Context(), entry)
		if open := len(l.Read().Open()); open != want || auditor.retries.Load() != (err != nil) {
			t.Errorf("after comparison %d (%v): %d reports, want %d; retried: %v", i+1, err, open, want, auditor.retries.Load())
		}
	}
	if cluster.asked.After != entry.Since {
		t.Errorf("the comparison is not limited to the writes after the branch: %+v", cluster.asked)
	}
}

// auditAfterRecovery audits an entry with this report, after a recovery at revision 100. A comparison finds no difference.
func auditAfterRecovery(t *testing.T, report bootstrap.LostWrites) bootstrap.LostWrites {
	t.Helper()
	l, dir := openLedger(t)
	auditor := NewAuditor(nil, l, dir, zerolog.Nop())
	auditor.backups = &unreachable{}
	report.Board, report.Archive = "a", "0001-forked"
	end := bootstrap.LogPosition{Term: 2, Index: 20}
	if err := os.MkdirAll(dir.Path("archive", report.Archive), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := dir.Archive().Add(statedir.Entry{Name: report.Archive,
		Reason: statedir.Reason{Copy: bootstrap.Copy{Cluster: "77", Log: end, Commit: end}}}); err != nil {
		t.Fatal(err)
	}
	var s bootstrap.State
	s.Now, s.Plan = time.Now(), &founding.Plan{Former: []string{"77"}}
	id := bootstrap.FormatID(s.Plan.ClusterID())
	s.Self.ID, s.Cluster = "a", bootstrap.Cluster{ID: id, AsOf: s.Now, Members: []bootstrap.Member{{ID: "1"}}}
	s.Peers = []bootstrap.Peer{{Alive: true, Healthy: true, Cluster: id, Log: end}}
	l.Add(bootstrap.Ledger{Branches: []bootstrap.Branch{{Cluster: id, Revision: 100}}, Lost: []bootstrap.LostWrites{report}})
	s.Ledger = l.Read()
	if err := auditor.audit(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	return l.Read().Lost[0]
}

// The entry left the cluster's history at its fork, long before the revision of the recovery.
func TestARecoveryLeavesTheReportOfAFork(t *testing.T) {
	for _, counted := range []bool{true, false} {
		fork := bootstrap.Suspicion{Since: 8, Forked: true}
		// Only an entry without a count is compared.
		w := auditAfterRecovery(t, bootstrap.LostWrites{Suspicion: fork, Counted: counted})
		if w.Suspicion != fork || w.Settled == counted || !w.Counted {
			t.Errorf("counted %v: the report is %+v", counted, w)
		}
	}
}

func TestAnUpgradedBoardCountsAgain(t *testing.T) {
	old := bootstrap.LostWrites{Since: 100, Keys: 2, Counted: true, Present: true, Seq: 1}
	if w := auditAfterRecovery(t, old); !w.Settled {
		t.Errorf("a doubtful count from the stored ledger stands: %+v", w)
	}
	if w := auditAfterRecovery(t, old.Compared(2)); w.Settled {
		t.Errorf("this version's count was repeated: %+v", w)
	}
}

// withoutLog finds no difference in a database whose log it cannot read.
type withoutLog struct{}

func (withoutLog) Restore(context.Context, control.Restoring, func(control.Difference) error) (control.Restored, error) {
	return control.Restored{NoLog: true}, nil
}

func TestAnUnreadLogMayHoldLostWrites(t *testing.T) {
	l, dir := openLedger(t)
	auditor := NewAuditor(nil, l, dir, zerolog.Nop())
	auditor.backups = withoutLog{}
	for range quietFailures {
		_ = auditor.examine(t.Context(), bootstrap.LostWrites{Board: "a", Archive: "0001-forked"})
	}
	if open := l.Read().Open(); len(open) != 1 || open[0].Counted {
		t.Errorf("the open reports are %+v, want one without a count", open)
	}
}

// differing finds one difference.
type differing control.Difference

func (d differing) Restore(_ context.Context, _ control.Restoring, found func(control.Difference) error) (control.Restored, error) {
	return control.Restored{}, found(control.Difference(d))
}

func TestBookkeepingIsNoLostWrite(t *testing.T) {
	const settings = `{"ttl":20,"pause":true}`
	for _, c := range []struct {
		key  string
		now  []byte
		lost bool
	}{
		{key: "/service/main/status"},
		{key: "/service/main/members/pi-1", now: []byte("{}")},
		{key: "/service/main/muster-seal"},
		{key: "/cards/postgresql/dumps/pi-1"},
		{key: "/cards/progress/8f3a"},
		{key: "/service/main/config"},
		{key: "/service/main/config", now: []byte(`{"pause": true, "ttl": 20}`)},
		{key: "/service/main/config", now: []byte(`{"ttl":20}`), lost: true},
		{key: "/service/main/mine", lost: true},
		{key: "/service/shop/status", lost: true},
		{key: "/cards/k3s/token", lost: true},
	} {
		l, dir := openLedger(t)
		auditor := NewAuditor(nil, l, dir, zerolog.Nop())
		auditor.backups = differing{Key: []byte(c.key), Old: []byte(settings), OldRevision: 9, Now: c.now}
		entry := bootstrap.LostWrites{Board: "a", Archive: "0001-recover", Since: 5}
		if err := auditor.compare(t.Context(), entry); err != nil || (len(l.Read().Open()) > 0) != c.lost {
			t.Errorf("%s with %q: the open reports are %+v: %v", c.key, c.now, l.Read().Open(), err)
		}
	}
}

func TestOldAgeOfReports(t *testing.T) {
	l, dir := openLedger(t)
	auditor := NewAuditor(nil, l, dir, zerolog.Nop())
	const own = "0001-forked"
	if err := os.MkdirAll(dir.Path("archive", own), 0o700); err != nil {
		t.Fatal(err)
	}
	history := bootstrap.Ledger{Lost: []bootstrap.LostWrites{{Board: "a", Archive: own, Settled: true},
		{Board: "dead", Archive: "0002-forked"}}}
	for n := range 5000 {
		history.Lost = append(history.Lost, bootstrap.LostWrites{Board: "b", Archive: fmt.Sprint(n), Settled: true, Seq: 9})
	}
	l.Merge(history)
	var s bootstrap.State
	s.Self.ID = "a"
	if err := auditor.audit(t.Context(), s); err != nil {
		t.Fatal(err)
	}
	auditor.Dismiss("0002-forked")
	changed := l.ChangedAt()
	l.Merge(history) // from a board that drops nothing
	stored, err := dir.Ledger()
	if _, kept := stored.Report("a", own); err != nil || !kept || len(stored.Lost) > 300 || len(stored.Open()) > 0 {
		t.Errorf("%d reports, %d open, its own kept: %v, %v", len(stored.Lost), len(stored.Open()), kept, err)
	}
	if !l.ChangedAt().Equal(changed) {
		t.Error("the ledger was written again")
	}
}
