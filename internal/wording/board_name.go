package wording

import (
	"regexp"
	"strings"
)

var (
	thisBoard = regexp.MustCompile(`\b[Tt]his board\b`)
	thisAgent = regexp.MustCompile(`\b[Tt]his agent\b`)
	quotation = regexp.MustCompile(`"[^"\n]*"`)
)

// NameBoard puts a board's name in place of the words by which it refers to itself. Quotations and the user's own
// arguments stay as they are.
func NameBoard(text, name string, arguments ...string) string {
	// Every phrase that is replaced has a space.
	shield := func(words string) string { return strings.ReplaceAll(words, " ", "\x00") }
	for _, argument := range arguments {
		if _, value, joined := strings.Cut(argument, "="); joined && strings.HasPrefix(argument, "-") {
			argument = value
		}
		if strings.Contains(strings.TrimSpace(argument), " ") {
			text = strings.ReplaceAll(text, argument, shield(argument))
		}
	}
	text = quotation.ReplaceAllStringFunc(text, shield)
	text = strings.NewReplacer(" runs here", " runs on "+name, " run here", " run on "+name).Replace(text)
	text = thisAgent.ReplaceAllLiteralString(thisBoard.ReplaceAllLiteralString(text, name), name+"'s agent")
	return strings.ReplaceAll(text, "\x00", " ")
}
