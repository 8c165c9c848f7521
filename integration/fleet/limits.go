package fleet

import (
	"os"
	"testing"
	"time"
)

const (
	// longEnv asks for the variants that take minutes too.
	longEnv = "MUSTER_LONG"

	// ReplaceAfter is the shortest heal.replace_after that a profile takes.
	ReplaceAfter = 10 * time.Second
	// UntilReplaced is how long a lost voter's seat may stay empty: the fleet must have been steady, too.
	UntilReplaced = 2*ReplaceAfter + 2*Patience
	// UntilRolledOut is how long a rollout may take. A restart lock whose release timed out adds up to 90 s.
	UntilRolledOut = 5 * Patience
)

// Long skips a variant that the short form of CI leaves out.
func Long(t *testing.T) {
	t.Helper()
	if !LongRun() {
		t.Skipf("it takes long and shows a variant; %s=1 turns it on", longEnv)
	}
}

// LongRun reports whether the variants that take minutes are asked for.
func LongRun() bool { return os.Getenv(longEnv) != "" }

// Vouching is how long a member that was off waits for boards that may know more of its disk than it does.
const Vouching = time.Minute
