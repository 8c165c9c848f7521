package discovery

import (
	"net/netip"
	"testing"
	"time"
)

// TestBoardLearnsItsSourceAddress also shows that the reply returns to the gossip port, and is not refused there.
func TestBoardLearnsItsSourceAddress(t *testing.T) {
	one, other := start(t, config(t, 1)), start(t, config(t, 2))
	eventually(t, waitLimit, "the reply names the source", func() bool {
		source, err := one.beacons.ask(t.Context(), other.config.self())
		return err == nil && source == one.config.Address
	})
	if refused := one.Rejected(); len(refused) > 0 {
		t.Errorf("refused: %+v", refused)
	}
}

func TestNATFindingsEnd(t *testing.T) {
	at := time.Unix(1000, 0)
	for name, c := range map[string]struct {
		after    time.Duration
		answered bool
		want     int
	}{
		"still silent":     {natTime, false, 1},
		"not heard again":  {natTime + time.Second, false, 0},
		"reached by a way": {time.Second, true, 0},
	} {
		check := newNATCheck()
		check.note(finding{Translation{Board: boardID(2), Source: netip.MustParseAddr("10.0.0.1")}, "node", at})
		if got := check.list(at.Add(c.after), func(string) bool { return c.answered }); len(got) != c.want {
			t.Errorf("%s: %+v", name, got)
		}
		// A board that answered and is switched off later is not behind NAT again.
		if got := check.list(at.Add(c.after), func(string) bool { return false }); len(got) != c.want {
			t.Errorf("%s, later: %+v", name, got)
		}
	}
}
