// Package older recovers structured fields from messages that arrive as plain text: those of older boards, and
// remedies that are stored or sent in a format without steps. It never looks for commands in a current fact, so those
// can be reworded freely. Its patterns match released versions, and must not change. The package does no I/O.
package older

import (
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"muster/internal/problem"
)

// Fields is what the sentence of a warning implies.
type Fields struct{ Board, Cause, Fault, Remedy, Keys string }

// Warning reads the sentence of the warning with that ID.
func Warning(id, text string, known BoardIDs) (f Fields) {
	f.Fault, f.Remedy, _ = strings.Cut(text, "; ")
	switch id {
	case "address/gone":
		if f.Cause = problem.AddressLacking.Code; strings.HasPrefix(text, "this board is cut off: ") {
			f.Cause = problem.AddressAstray.Code
		}
	case "disk/peer":
		f.Board = known.after("the disk of ", text)
	case "settings", "profiles":
		f.Keys = quotedKeys(f.Fault)
	}
	return f
}

var quotedKey = regexp.MustCompile("`([a-z_.]+)[:`]")

func quotedKeys(fault string) string {
	var keys []string
	for _, m := range quotedKey.FindAllStringSubmatch(fault, -1) {
		keys = append(keys, m[1])
	}
	return strings.Join(slices.Compact(keys), " ")
}

// LastResort returns the recovery that the hint of an outage names, or "".
func LastResort(hint string) string {
	if _, rest, _ := strings.Cut(hint, "network and agent; "); strings.Contains(rest, "`agent recover") {
		return rest
	}
	return ""
}

// Address returns the first IP address in a sentence, or "".
func Address(text string) string {
	for _, word := range strings.Fields(text) {
		if a, err := netip.ParseAddr(strings.Trim(word, "(),")); err == nil {
			return a.String()
		}
	}
	return ""
}

// BoardIDs holds the IDs of boards by their names.
type BoardIDs map[string]string

// NotVoting returns the ID of the voter that the sentence says is not voting, or "".
func NotVoting(text string, known BoardIDs) string { return known.after("voter ", text) }

// after returns the ID of the board that a sentence names after its first words, or "". The longest name wins, because
// "pi (a1b2)" begins with "pi".
func (ids BoardIDs) after(words, text string) string {
	best := ""
	for name := range ids {
		if len(name) > len(best) && strings.HasPrefix(text, words+name+" ") {
			best = name
		}
	}
	return ids[best]
}

// Refusal returns the refusal of a forwarded order from the sentence and the fields that another board has sent.
func Refusal(text string, fields *problem.Fields) problem.Problem {
	const justStarted = "the board that would create the new secret has only just started"
	if fields == nil && text == justStarted+"; run the command again" {
		return problem.JustStarted.Refuses(justStarted)
	}
	return fields.Refusal(text)
}

// RolloutCause returns the value of the rollout.Cause for which a change has failed. Older boards never report whether
// the old version works, so a fault of the board counts against the change, as it does for them. Otherwise a bad
// package would stay on the other boards.
func RolloutCause(why string) string {
	begins := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.HasPrefix(why, w) })
	}
	has := func(words ...string) bool {
		return slices.ContainsFunc(words, func(w string) bool { return strings.Contains(why, w) })
	}
	switch {
	case begins("it had failed on "):
		return "recalled"
	case begins("dpkg", "the installation was interrupted", "after its restart the agent runs version "),
		has(" was installed during the check"):
		return "install"
	case begins("the board started "):
		return "power"
	case begins("the disk takes no writes"):
		return "disk"
	case has(`its state is "`, "no quorum of the cluster answers it", "its member has no leader",
		"its member has not caught up", "no other board answers it"):
		return "cluster"
	case has("it must stay healthy for ", "it is the first voter with this version"):
		return "unknown" // the guard's deadline has passed while the board was healthy
	case begins("its agent did not answer", "it crashed ", "the agent started ", "it cannot restore a snapshot",
		"not healthy within "):
		return "change"
	}
	return "unknown"
}
