package older

import (
	"cmp"
	"regexp"
	"strings"

	"muster/internal/problem"
)

var (
	// quotedCommand matches a quoted command, and the words before and after it that say where to run it.
	quotedCommand = regexp.MustCompile("(?:\\bon ([\\w.-]+|that board), )?" +
		"(`(?:dmesg|(?:agent|systemctl|journalctl|apt|apt-mark|dpkg|chmod|chown|chgrp|du|ss|ping) [^`\n]*)`|" +
		`"(?:agent|systemctl|journalctl) [^"\n]*")( here\b| there\b|(?: with [a-z ]+?)? on (?:this board|any\b|[\w.-]*\w))?`)
)

// Steps cuts a remedy into pieces with one command each, and returns its cause if that affects the commands. The
// texts add up to the sentence. A step's Board is the word that stands for a board, which need not be a name.
func Steps(text string) (steps []problem.Step, cause string) {
	if strings.Contains(text, "if it belongs to the fleet, run `agent join --profile FILE --instead`") {
		cause = problem.SecretLost.Code
	}
	// A profile on the boot partition neither ends a leave nor enables the service.
	staysOut := strings.Contains(text, "to have it back, run ") || strings.Contains(text, "to keep the agent instead, ")
	text = strings.Replace(text, "; chmod g+r ", "`; then `chmod g+r ", 1)
	end, clause, left := 0, "", ""
	for _, at := range quotedCommand.FindAllStringIndex(text, -1) {
		before, parts := text[end:at[0]], quotedCommand.FindStringSubmatch(text[at[0]:at[1]])
		if strings.Contains(before, ";") || parts[1] != "" {
			clause = parts[1] // "on BOARD," holds to the end of its clause
		}
		step := problem.Step{Text: before + strings.TrimSuffix(parts[0], " here")}.Running(parts[2][1 : len(parts[2])-1])
		c, place := problem.ParseCommand(step.Command), cmp.Or(parts[3], clause)
		if _, named, found := strings.Cut(parts[3], " on "); found {
			place = named
		}
		switch {
		case (place == "any" || cause != "") && c.Remote():
			step.Tags = string(problem.Anywhere)
		case place == " here", place == "this board":
			step.Tags = string(problem.Here)
		case place != "":
			step.Tags, step.Board = string(problem.There), place
		case c.Verb == "join" && left != "": // brings back the board that was to leave
			step.Tags, step.Board = string(problem.There), left
		}
		if c.Verb == "leave" {
			left = step.Board
		}
		if staysOut || c.Verb == "service" && strings.HasSuffix(before, "and run ") {
			step.Tags += " " + string(problem.Console)
		}
		steps, end = append(steps, step), at[1]
	}
	return append(steps, problem.Step{Text: text[end:]}), cause
}

// failure matches the last board on which a sentence says that a change has failed, and the reason that follows.
var failure = regexp.MustCompile(`(?m)^(.* failed on ([\w.-]+(?: \(\w+\))?): )([^;\n]*)`)

// RewordFailures passes the reason for each failed change through reword. Boards up to 0.4.0 repeat it as the failed
// board has worded it, so "this board" in it does not mean the board that answers.
func RewordFailures(text string, reword func(reason, board string) string) string {
	return failure.ReplaceAllStringFunc(text, func(match string) string {
		parts := failure.FindStringSubmatch(match)
		return parts[1] + reword(parts[3], parts[2])
	})
}
