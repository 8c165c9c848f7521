package problem

import (
	"strings"
	"testing"
)

// A rollout needs a quorum, so the hints that start one have to wait for it.
func TestSetIsNotAdvisedWithoutAQuorum(t *testing.T) {
	for _, r := range []Remedy{RaiseQuota.Remedy(), RaiseQuotaTo.Remedy("64"), OtherHeartbeat.Remedy(),
		OtherPreferences.Remedy(), SettingsFailed.Remedy(), ReseatSmall.Remedy("pi"), ShrinkData.Remedy()} {
		advises := func(s Steps) bool { return strings.Contains(strings.Join(s.Lines(), "\n"), "agent profile set") }
		if !advises(r.Steps) || advises(r.Steps.WithoutQuorum()) {
			t.Errorf("%s: %q, and without a quorum %q", r.Cause, r.Steps.Lines(), r.Steps.WithoutQuorum().Lines())
		}
	}
}
