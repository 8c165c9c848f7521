package decision

import "strings"

// A promotion takes the next timeline that the board has not heard of, so two boards can take the same number: a
// primary that was then lost, and the replica that the owner has promoted in its place. Patroni and PostgreSQL compare
// only the numbers. The first board would stream without a rewind, and confirm commits that it can never replay.

// History is the text of a database's newest timeline history file. Each promotion copies that text, and adds a line.
type History string

// PromotionMark is the comment that a board adds to its history just before a promotion. Two boards that are promoted
// at the same position would otherwise write the same line.
func PromotionMark(unique string) string { return "\n# promotion " + unique + "\n" }

// forksFrom reports whether each of two databases has gone through a promotion that the other has not.
func (h History) forksFrom(other History) bool {
	a, b := h.promotions(), other.promotions()
	return !strings.HasPrefix(a, b) && !strings.HasPrefix(b, a)
}

// promotions leaves out the comments at the end, which belong to a promotion that this database has not completed.
func (h History) promotions() string {
	var read, end int
	for line := range strings.Lines(string(h)) {
		read += len(line)
		if text := strings.TrimSpace(line); text != "" && !strings.HasPrefix(text, "#") {
			end = read
		}
	}
	return string(h[:end])
}
