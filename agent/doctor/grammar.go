package doctor

import (
	"fmt"
	"strings"
)

func boards(n int) string {
	if n == 1 {
		return "1 board"
	}
	return fmt.Sprintf("%d boards", n)
}

// join lists up to four names and counts the rest.
func join(names []string) string {
	const most = 4
	switch n := len(names); {
	case n > most:
		return strings.Join(names[:most], ", ") + fmt.Sprintf(" and %d more", n-most)
	case n > 1:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
	return strings.Join(names, "")
}

func is(names []string) string {
	if len(names) == 1 {
		return " is "
	}
	return " are "
}

// es returns the verb ending that agrees with the number of names.
func es(names []string) string {
	if len(names) == 1 {
		return "es"
	}
	return ""
}

func lines(text string) []string {
	if text == "" {
		return nil
	}
	return []string{text}
}

func them(names []string) string {
	if len(names) == 1 {
		return "it"
	}
	return "them"
}
