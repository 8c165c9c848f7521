package bootstrap

import (
	"fmt"
	"strings"
)

// badgeFormat is the format of the badges that this version shows and fully understands. A badge without one has
// format 1. docs/formats.md says when it rises.
const badgeFormat = 1

// newerFile holds a board whose state directory has a file that only a newer version may use.
func newerFile(s State) Action {
	return hold(NewerVersion, s.Self.Newer,
		"nothing is started or changed; install the newer version again and run `agent service restart`; or, while "+
			"the other voters hold the quorum, stop the agent, move the whole state directory away and start it "+
			"again: the board comes back as an empty one")
}

const upgradeHint = "install the same version on this board"

// besideNewer replaces an action that cannot be undone with a hold while a living board shows a badge of a newer
// format: this version may misread that badge. The member keeps running, and the board may restart for its upgrade.
func besideNewer(s State, a Action) Action {
	switch a.Do {
	case Propose, Add, Promote, Remove, SetAside, Readdress, TakePlan:
		// Data that is half set aside was decided on earlier.
		if why := newerBadges(s); why != "" && s.Disk.Intent.Do != IntentSetAside {
			return hold(NewerVersion, fmt.Sprintf("%s, so this board does not go on with %s", why, a.Row), upgradeHint)
		}
	}
	return a
}

// newerBoards warns of living boards whose badges have a newer format.
func newerBoards(s State) []Warning {
	why := newerBadges(s)
	if why == "" {
		return nil
	}
	return []Warning{{Name: "newer-version", What: "other boards use a format that this version does not know",
		Text: why + ", so this board changes no seats and gives up no data; " + upgradeHint}}
}

// newerBadges names the living boards whose badges have a newer format; "" if there are none.
func newerBadges(s State) string {
	var boards []string
	for i := range s.Peers {
		if p := &s.Peers[i]; p.Alive && p.Format > badgeFormat {
			boards = append(boards, fmt.Sprintf("%s (%s)", orUnknown(p.Name), orUnknown(p.Version)))
		}
	}
	if len(boards) == 0 {
		return ""
	}
	return "the badge of " + strings.Join(boards, ", ") + " was written by a newer version"
}
