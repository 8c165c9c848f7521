package bootstrap

import (
	"fmt"
	"strings"
	"time"

	"muster/internal/plain"
)

func orUnknown(s string) string {
	if s == "" {
		return "no reason was given"
	}
	return s
}

func times(n int) string {
	if n == 1 {
		return "once"
	}
	return fmt.Sprintf("%d times", n)
}

// someOf joins names into a phrase. Of a long list it names three and counts the rest.
func someOf(names []string) string {
	const most = 3
	switch n := len(names); {
	case n > most+1:
		return plain.List(names, most)
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return names[0]
}

func number(n int) string {
	if n <= 0 {
		return ""
	}
	return fmt.Sprint(n)
}

// formatDuration formats d as in a profile: "0" (never) if d is negative, "" if d is unknown.
func formatDuration(d time.Duration) string {
	switch {
	case d < 0:
		return "0"
	case d == 0:
		return ""
	}
	return d.String()
}

func voterCountClause(voters, seats int) string {
	if voters > seats {
		return fmt.Sprintf("the cluster has %d voters instead of %d", voters, seats)
	}
	return fmt.Sprintf("the cluster has %d of %s", voters, plain.Count(seats, "voter"))
}

// nextSentence ends the preceding sentence and begins one with the clause, which must not start with a board's name.
func nextSentence(clause string) string { return ". " + strings.ToUpper(clause[:1]) + clause[1:] }
