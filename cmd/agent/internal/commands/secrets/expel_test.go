package secrets

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

// The lost board has the secret of an open rotation too, so the end of that rotation is not the end of the command.
func TestExpelOutlastsAnOpenRotation(t *testing.T) {
	open := withSecrets("former00", "rotated0", control.SecretNext)
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{}, Statuses: []control.Status{open},
		After: []control.Status{open, withSecrets("rotated0", "", control.SecretSettled),
			withSecrets("rotated0", "ours0000", control.SecretComing),
			withSecrets("another0", "", control.SecretSettled)}})
	code, out, errs := a.Do(t, "expel", "pi-12", "--yes")
	if code != exit.Failed || !strings.Contains(out, "ends the secret rotation that is in progress") ||
		!strings.Contains(errs, "secret has changed") {
		t.Errorf("exit %d, %s%s", code, out, errs)
	}
}

func withSecrets(name, next, phase string) control.Status {
	return control.Status{Fleet: &control.Fleet{Cluster: "lab",
		Secret: control.Secret{Name: name, Next: next, Phase: phase}}}
}

// TestExpelSaysWhoseSecretItIs: a thief who is still in the fleet can have the secret changed too. Then the expulsion
// has not done what the owner wants.
func TestExpelSaysWhoseSecretItIs(t *testing.T) {
	for last, want := range map[string]struct {
		code int
		text string
	}{
		"ours0000": {0, "The old secret no longer works"},
		"another0": {exit.Failed, "not to the one that this command created"},
	} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir, &agenttest.Agent{More: &agenttest.Issuer{},
			Statuses: []control.Status{withSecrets("former00", "", control.SecretSettled)},
			After: []control.Status{withSecrets("former00", "ours0000", control.SecretComing),
				withSecrets(last, "", control.SecretSettled)}})
		code, out, errs := a.Do(t, "expel", "pi-12", "--yes")
		if code != want.code || !strings.Contains(out+errs, want.text) {
			t.Errorf("%s: exit %d, %s%s", last, code, out, errs)
		}
	}
}
