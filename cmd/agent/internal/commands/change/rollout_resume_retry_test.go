package change

import (
	"crypto/rand"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/remote"
	"muster/internal/rollout"
	"muster/profiles"
)

func TestRepeatedResumePassesNoSecondBoard(t *testing.T) {
	secret, err := profiles.NewSecret(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	fleet, err := remote.Open(remote.Config{Profile: &profiles.Profile{Cluster: "lab", Secret: secret},
		CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name, holder string
		refused      bool
	}{
		{"the first request", "a", false},
		{"it never arrived", "a", false},
		{"it has arrived, and the next board has failed", "b", true},
		{"the owner was told", "b", false},
	} {
		err := beginResume(fleet, control.Rollout{State: rollout.Halted, Holder: &step.holder})
		if (err != nil) != step.refused {
			t.Errorf("%s: %v", step.name, err)
		}
	}
}
