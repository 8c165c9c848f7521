package upgrade

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"muster/internal/rollout"
)

func TestConditionsShowACorrection(t *testing.T) {
	file, boot := filepath.Join(t.TempDir(), "muster"), []byte("first")
	seen := map[string]bool{digestOf(boot, file): true}
	for i, text := range []string{"info", "loud", "info"} {
		at := time.Unix(int64(i), 0)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil || os.Chtimes(file, at, at) != nil {
			t.Fatal(err)
		}
		seen[digestOf(boot, file)] = true
	}
	if len(seen) != 4 || !seen[digestOf(boot, file)] || seen[digestOf([]byte("next"), file)] {
		t.Errorf("want one digest for each state of the file and for each boot: %v", seen)
	}
}

func TestTheAgentHearsTheProofBeforeTheGuardEnds(t *testing.T) {
	for same, want := range map[bool]rollout.Cause{true: rollout.CauseChange, false: rollout.CauseSilent} {
		n, now, reply := noteAt(WentBack), time.Unix(1000, 0), oldAgent("")
		n.Cause, n.Conditions = rollout.CauseSilent, "digest"
		g, _ := start(n, now).next(now, reply)
		if g.Ended || !g.proves() {
			t.Fatalf("the guard does not wait for the proof: %+v", g.Note)
		}
		g, _ = g.witness(now, rollout.ProofSight{Reply: reply, Same: same}).next(now, reply)
		if !g.Ended || g.Cause != want {
			t.Errorf("with the same conditions: %v, the guard has %+v", same, g.Note)
		}
	}
}
