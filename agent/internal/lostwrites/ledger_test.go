package lostwrites

import (
	"testing"

	"github.com/rs/zerolog"

	"muster/agent/internal/peer"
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
	l.Open(&peer.Router{}, Record, dir.Ledger, dir.KeepLedger)
	return l, dir
}

func TestReportStaysOverRestartsUntilItIsDismissed(t *testing.T) {
	l, dir := openLedger(t)
	l.Add(report("0001"))
	afterRestart := func() int {
		var next Ledger
		next.Open(&peer.Router{}, Record, dir.Ledger, dir.KeepLedger)
		return len(next.Read().Open())
	}
	auditor := NewAuditor(nil, l, dir, zerolog.Nop())
	if auditor.Dismiss("0002") || afterRestart() != 1 {
		t.Errorf("after dismissing another entry, %d reports are open", afterRestart())
	}
	if !auditor.Dismiss("0001") || afterRestart() != 0 {
		t.Errorf("after dismissing the entry, %d reports are open", afterRestart())
	}
}
