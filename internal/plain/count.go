package plain

import "strconv"

// Count formats a number with a regular noun: "1 board", "2 boards".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}
