package rollout

import (
	"slices"
	"strings"
)

// ReasonOf returns a reason that was stored or received. Versions up to 0.2.0+7 give no cause, and drop the one that
// they pass on, so only then the text decides.
func ReasonOf(c Cause, why string) Reason {
	if c == "" && why != "" {
		c = causeInWords(why)
	}
	return Reason{Cause: c, Why: why}
}

// causeInWords reads the texts of those versions. They never report whether the old version works, so a fault of the
// board counts against the change, as it does for them. Otherwise a bad package would stay on the other boards.
func causeInWords(why string) Cause {
	begins := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(why, w) })
	}
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(why, w) })
	}
	switch {
	case begins("it had failed on "):
		return CauseRecalled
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
