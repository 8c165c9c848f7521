package decision

import (
	"strings"
	"testing"
)

// An expulsion leaves three boards with two voters. A full database must still be able to get a higher quota.
func TestTwoVotersRaiseOnlyAFullQuota(t *testing.T) {
	for name, c := range map[string]struct {
		edit  edit
		waits bool
	}{
		"a higher quota for a full database": {all(full, raisesQuota), false},
		"other settings":                     {full, true},
		"writes still work":                  {raisesQuota, true},
	} {
		d := given("v1", wants(edition), members(2), c.edit).obstacle(edition)
		if (d.Why != "") != c.waits || c.waits && !strings.Contains(d.Hint.String(), "add a board") {
			t.Errorf("%s: %q; %q", name, d.Why, d.Hint)
		}
	}
}
