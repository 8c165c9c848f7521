package change

import (
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/internal/rollout"
)

func TestSentEditionIsTheNewest(t *testing.T) {
	ours, other := map[string]string{"a": "1"}, map[string]string{"a": "2"}
	sent := remote.Sent{ID: valuesDigest(ours), Number: 3}
	for name, c := range map[string]struct {
		desired control.Edition
		newest  rollout.EditionState
		want    bool
	}{
		"it never arrived": {control.Edition{Number: 2, Values: other}, rollout.EditionState{Number: 2},
			false},
		"before the next pass": {control.Edition{Number: 3, Values: ours}, rollout.EditionState{Number: 2}, true},
		"it has failed": {control.Edition{Number: 2, Values: other},
			rollout.EditionState{Number: 3, State: "failed"}, true},
		"another has its number": {control.Edition{Number: 3, Values: other}, rollout.EditionState{Number: 3},
			false},
		"a later one has failed": {control.Edition{Number: 3, Values: ours},
			rollout.EditionState{Number: 4, State: "failed"}, false},
		"a later one has its value": {control.Edition{Number: 5, Values: ours}, rollout.EditionState{Number: 5}, false},
	} {
		if isNewest(sent, control.Editions{Desired: c.desired}, control.Rollout{Newest: &c.newest}) != c.want {
			t.Errorf("%s: want %t", name, c.want)
		}
	}
}

// A halted rollout continues when its board comes back. Until the laptop has seen that, "profile set" says that the
// profile has not been updated, and the same command follows the revision.
func TestAHaltIsNotTheEndOfARevision(t *testing.T) {
	for name, c := range map[string]struct {
		state  rollout.State
		newest *rollout.EditionState
		want   bool
	}{
		"the holder of the lock is offline": {rollout.Halted, &rollout.EditionState{ID: "ours", State: "open"}, false},
		"a standby is stuck":                {rollout.Halted, &rollout.EditionState{ID: "ours", State: "done"}, false},
		"the rollback has halted":           {rollout.Halted, &rollout.EditionState{ID: "ours", State: "failed"}, true},
		"another revision has halted":       {rollout.Halted, &rollout.EditionState{ID: "other", State: "open"}, true},
		"no revision is known":              {rollout.Halted, nil, false},
		"the command was interrupted":       {rollout.Running, &rollout.EditionState{ID: "ours", State: "failed"}, false},
	} {
		if got := haltedForGood(control.Rollout{State: c.state, Newest: c.newest}, "ours"); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
