package fleet

import (
	"time"
)

const (
	// ReplaceAfter is the shortest heal.replace_after that a profile takes.
	ReplaceAfter = 10 * time.Second
	// UntilReplaced is how long a lost voter's seat may stay empty: the fleet must have been steady, too.
	UntilReplaced = 2*ReplaceAfter + 2*Patience
	// UntilRolledOut is how long a rollout may take. A restart lock whose release timed out adds up to 90 s.
	UntilRolledOut = 5 * Patience
)

// Vouching is how long a member that was off waits for boards that may know more of its disk than it does.
const Vouching = time.Minute
