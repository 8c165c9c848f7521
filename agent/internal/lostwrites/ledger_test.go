package lostwrites

import (
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/statedir"
	"muster/bootstrap"
)

func report(archive string) bootstrap.Ledger {
	return bootstrap.Ledger{Lost: []bootstrap.LostWrites{{Board: "a", Archive: archive}}}
}

func openLedger(t *testing.T) (*Ledger, *statedir.Dir) {
	t.Helper()
	dir, err := statedir.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	l := &Ledger{}
	l.Open(dir, zerolog.Nop())
	return l, dir
}

// If boards sent on what they heard, one report would cost a message for each pair of boards.
func TestOnlyOwnFindingsAreSentOnce(t *testing.T) {
	l, _ := openLedger(t)
	l.Merge(report("0001"))
	if _, added := l.Outgoing(); added {
		t.Error("another board's report is sent on")
	}
	l.Add(report("0002"))
	if known, added := l.Outgoing(); !added || len(known.Lost) != 2 {
		t.Errorf("after an own report: %+v, added %v", known, added)
	}
	l.Add(report("0002"))
	if _, added := l.Outgoing(); added {
		t.Error("the same report is sent twice")
	}
}

func TestReportStaysOverRestartsUntilItIsDismissed(t *testing.T) {
	l, dir := openLedger(t)
	l.Add(report("0001"))
	afterRestart := func() int {
		var next Ledger
		next.Open(dir, zerolog.Nop())
		return len(next.Read().Open())
	}
	auditor := NewAuditor(nil, l)
	if auditor.Dismiss("0002") || afterRestart() != 1 {
		t.Errorf("after dismissing another entry, %d reports are open", afterRestart())
	}
	if !auditor.Dismiss("0001") || afterRestart() != 0 {
		t.Errorf("after dismissing the entry, %d reports are open", afterRestart())
	}
}
