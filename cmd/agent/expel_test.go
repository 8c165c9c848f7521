package main

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
)

// TestExpelSaysWhoseSecretItIs: a thief who still is in the fleet can have the secret changed too. Then the order has
// not done what its owner wants.
func TestExpelSaysWhoseSecretItIs(t *testing.T) {
	in := func(name, next, phase string) control.Status {
		return control.Status{Fleet: &control.Fleet{Cluster: "lab",
			Secret: control.Secret{Name: name, Next: next, Phase: phase}}}
	}
	for last, want := range map[string]struct {
		code int
		text string
	}{
		"ours0000": {0, "the former secret no longer works"},
		"another0": {exit.Failed, "not the one that this command created"},
	} {
		a := newTestApp(t)
		serveFake(t, a.runDir, &fakeAgent{Issuer: &fakeIssuer{},
			status: []control.Status{in("former00", "", control.SecretSettled)},
			after: []control.Status{in("former00", "ours0000", control.SecretComing),
				in(last, "", control.SecretSettled)}})
		code, out, errs := a.do(t, "expel", "pi-12", "--yes")
		if code != want.code || !strings.Contains(out+errs, want.text) {
			t.Errorf("%s: exit %d, %s%s", last, code, out, errs)
		}
	}
}
