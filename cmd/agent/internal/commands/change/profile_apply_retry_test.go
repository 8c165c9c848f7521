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
