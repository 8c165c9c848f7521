package decision

import (
	"strings"
	"testing"

	"muster/internal/rollout"
)

// An expulsion leaves three boards with two voters. A full database must still be able to get a higher quota.
func TestTwoVotersRaiseOnlyAFullQuota(t *testing.T) {
	alike, behind := func(c *scene) { c.Settings = "same" }, func(c *scene) { c.Settings = "former" }
	gone := unseen("v3")
	for name, c := range map[string]struct {
		edit  edit
		waits bool
	}{
		"a higher quota for a full database":   {all(full, raisesQuota), false},
		"other settings":                       {full, true},
		"writes still work":                    {raisesQuota, true},
		"the other voter has raised its quota": {all(raisesQuota, behind), false},
		"the other voter is still waiting":     {all(raisesQuota, behind, shows(rollout.StepWaiting, rollout.Settings, "v2")), true},
		"it has changed other settings":        {behind, true},
	} {
		d := given("v1", wants(edition), members(2), gone, alike, c.edit).obstacle(edition)
		if (d.Why != "") != c.waits || c.waits && !strings.Contains(d.Hint.String(), "add a board") {
			t.Errorf("%s: %q; %q", name, d.Why, d.Hint)
		}
	}
}
