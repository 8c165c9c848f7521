package doctor

import (
	"strings"

	"muster/internal/plain"
)

func boards(n int) string { return plain.Count(n, "board") }

// join lists up to four names and counts the rest.
func join(names []string) string {
	const most = 4
	switch n := len(names); {
	case n > most:
		return plain.List(names, most)
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

func is(names []string) string { return agree(names, " is ", " are ") }

// agree returns the words that agree with the number of names.
func agree(names []string, one, several string) string {
	if len(names) == 1 {
		return one
	}
	return several
}

// subject names one board or counts several, with the verb that agrees.
func subject(names []string, one, several string) string {
	return agree(names, join(names)+one, boards(len(names))+several)
}
