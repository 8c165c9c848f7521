package decision

import (
	"errors"
	"testing"
)

func TestPromotion(t *testing.T) {
	twoFailovers := key(HistoryKey, `[[1,131234808,"no recovery target specified","2027-01-08T12:35:33+00:00","you"],[2,151041992,"no recovery target specified"]]`)
	for name, c := range map[string]struct {
		facts    change
		timeline uint32
		want     error
	}{
		"the first failover":          {all(), 1, nil},
		"the history of a new start":  {key(HistoryKey, "[]"), 1, nil},
		"on the present timeline":     {twoFailovers, 3, nil},
		"the history is not yet told": {twoFailovers, 4, nil},
		"a former primary":            {twoFailovers, 2, errBehind},
		"the history is damaged":      {key(HistoryKey, `[[1,131234808],[2`), 3, errNoHistory},
		"no WAL was found":            {all(), 0, errBehind},
		"after a restore":             {all(twoFailovers, brokenSeal), 3, errUnsealed},
	} {
		f := factsWith(c.facts)
		transactions, err := CheckPromotion(*f.Keys, c.timeline)
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
		// Without an election, the board that was refused would stay Patroni's only candidate.
		if commit(f.Keys, Plan{Transactions: transactions}); f.Keys.Sealed() != (c.want == nil) {
			t.Errorf("%s: the seal is %q", name, f.Keys.Value(SealKey))
		}
	}
}
