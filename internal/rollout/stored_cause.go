package rollout

import (
	"slices"
	"strings"
)

// causeOfStored derives the cause of a failure that was stored without one, up to 0.2.0. The phrases are those of the
// stored texts, and must not change. Such a text does not say whether the old version works, so a fault of the board
// counts against the change. Otherwise a bad package would stay on the other boards.
func causeOfStored(why string) Cause {
	begins := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(why, w) })
	}
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(why, w) })
	}
	switch {
	case begins("it had failed on "):
		return CauseFailedElsewhere
	case begins("dpkg", "the installation was interrupted", "after its restart the agent runs version "),
		has(" was installed during the check"):
		return CauseInstall
	case begins("the board started "):
		return CausePower
	case begins("the disk takes no writes"):
		return CauseDisk
	case has(`its state is "`, "no quorum of the cluster answers it", "its member has no leader",
		"its member has not caught up", "no other board answers it"):
		return CauseCluster
	case has("it must stay healthy for ", "it is the first voter with this version"):
		return CauseUnknown // the guard's deadline has passed while the board was healthy
	case begins("its agent did not answer", "it crashed ", "the agent started ", "it cannot restore a snapshot",
		"not healthy within "):
		return CauseChange
	}
	return CauseUnknown
}
