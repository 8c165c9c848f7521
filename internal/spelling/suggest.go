package spelling

import (
	"fmt"
	"strings"
)

// Suggest returns ` (did you mean "NAME"?)` for the name that a mistyped word is closest to. It returns "" if the word
// is one of the names, if none is close, or if several are equally close: pi-9 is no typo of pi-1 rather than of pi-2.
func Suggest(word string, names []string) string {
	const limit = 3
	best, least, tie := "", limit, false
	for _, name := range names {
		switch n := Distance(strings.ToLower(word), strings.ToLower(name), limit); {
		case name == word:
			return ""
		case n >= len(name) || name == best:
		case n < least:
			best, least, tie = name, n, false
		case n == least:
			tie = true
		}
	}
	if best == "" || tie {
		return ""
	}
	return fmt.Sprintf(" (did you mean %q?)", best)
}

// Distance is the Levenshtein distance, or limit if it is not below.
func Distance(a, b string, limit int) int {
	if len(a)-len(b) >= limit || len(b)-len(a) >= limit {
		return limit
	}
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			cost := 1
			if a[i] == b[j] {
				cost = 0
			}
			diagonal, row[j+1] = row[j+1], min(diagonal+cost, row[j]+1, row[j+1]+1)
		}
	}
	return min(row[len(b)], limit)
}
