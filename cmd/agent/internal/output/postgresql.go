package output

import (
	"slices"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
)

// HoldsOnlyCopy reports whether the board of this status is PostgreSQL's primary, and no replica could take over.
func HoldsOnlyCopy(s control.Status) bool {
	return isPrimary(s) && len(s.PostgreSQL.Streaming) == 0
}

func isPrimary(s control.Status) bool {
	return s.PostgreSQL != nil && control.Known(s.PostgreSQL.Primary) == s.Board.Name
}

// HandOverText says what happens to PostgreSQL when the board of this status goes away. It begins with a space, or is "".
func HandOverText(s control.Status) string {
	switch {
	case HoldsOnlyCopy(s):
		return " It is PostgreSQL's primary and has no replica, so PostgreSQL will be unavailable without it."
	case isPrimary(s):
		return " It is PostgreSQL's primary, so a replica takes over first. That ends all SQL sessions, and " +
			"interrupts writes for a few seconds."
	case s.PostgreSQL != nil && slices.Equal(s.PostgreSQL.Synchronous, []string{s.Board.Name}):
		return " It is PostgreSQL's synchronous replica, and hands that role back first."
	}
	return ""
}

// RebootAllText says what happens to PostgreSQL when all boards reboot in turn, or returns "" if it has no primary.
func RebootAllText(s *decision.Summary) string {
	switch {
	case s == nil || s.Primary == nil:
		return ""
	case len(s.Streaming) == 0:
		return "PostgreSQL has no replica, so it will be unavailable while " + *s.Primary + " reboots."
	}
	return "PostgreSQL's primary moves to another board before it reboots. That ends all SQL sessions, and " +
		"interrupts writes for a few seconds."
}
