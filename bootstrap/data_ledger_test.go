package bootstrap

import (
	"strings"
	"testing"
)

func TestLedgersMergeInAnyOrder(t *testing.T) {
	first := LostWrites{Board: "a", Name: "pi-a", Archive: "0001-forked-a1", Since: 8}
	counted, dismissed := first.Compared(300), first
	dismissed.Settled = true
	ledger := func(w LostWrites, revision int64) Ledger {
		return Ledger{Branches: []Branch{{Cluster: "c", Era: 5, Revision: revision}}, Lost: []LostWrites{w}}
	}
	for _, tt := range []struct{ a, b, want Ledger }{
		{ledger(first, 8), ledger(counted, 3), ledger(counted, 8)},
		{ledger(counted.Compared(2), 0), ledger(counted, 0), ledger(counted.Compared(2), 0)},
		{ledger(dismissed, 0), ledger(counted, 0), ledger(dismissed, 0)},
	} {
		if ab, ba := tt.a.Merge(tt.b), tt.b.Merge(tt.a); !ab.Equal(tt.want) || !ba.Equal(tt.want) {
			t.Errorf("%v and %v: %v or %v", tt.a, tt.b, ab, ba)
		}
	}
	s := voter()
	s.Ledger = ledger(counted, 8)
	got := lostWrites(s)
	for _, want := range []string{"pi-a has", ": 300 keys,", "`agent salvage 0001-forked-a1 --after 8`",
		"`agent restore --missing 0001-forked-a1 --after 8`"} {
		if len(got) != 1 || !strings.Contains(got[0].Text(), want) {
			t.Errorf("%v lacks %q", got, want)
		}
	}
	counted.Present = true
	if _, restore, _ := counted.SalvageCommands(); restore != "agent restore 0001-forked-a1 --after 8" {
		t.Errorf("with no key missing: %s", restore)
	}
	if s.Ledger = ledger(counted.Compared(0), 8); len(lostWrites(s)) > 0 {
		t.Errorf("with no key left: %v", lostWrites(s))
	}
}
