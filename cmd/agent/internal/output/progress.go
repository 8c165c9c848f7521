package output

import (
	"fmt"
	"slices"
	"strings"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/internal/wording"
)

// BoardProgress tells an owner how this board is doing, in one sentence.
func BoardProgress(s control.Status) string {
	if !Placed(s) {
		return Capitalized(whyWithOutage(s), s)
	}
	text := "This board is a " + s.Board.Role
	if s.Fleet != nil {
		text += " of cluster " + s.Fleet.Cluster
	}
	if s.Cluster.ID != nil {
		text += " (id " + *s.Cluster.ID + ")"
	}
	if seats := SeatCount(s); seats != "" {
		text += ", " + seats
	}
	text += ". The cluster has quorum"
	rotates := s.Fleet != nil && s.Fleet.Secret.Words() != ""
	switch clause := OutageClause(s); {
	case clause != "" && rotates:
		text += ", but " + clause + ". " + secretProgress(s)
	case clause != "":
		text += ", but " + clause
	case rotates:
		text += ", and the fleet's secret is being changed"
	}
	return text
}

// OperationProgress is BoardProgress, without the board's role while a change of the secret is the only news. It adds
// what that change needs from the operator.
func OperationProgress(s control.Status, r wording.Reader) string {
	text := r.Reported(BoardProgress(s))
	if !Placed(s) || s.Fleet == nil || s.Fleet.Secret.Words() == "" {
		return text
	}
	if OutageClause(s) == "" {
		text = secretProgress(s)
	}
	if step := r.Remedy(stepForSecret(s.Board)); step != "" {
		text += ". " + Capitalized(step, s)
	}
	return text
}

// secretProgress counts phases, because WaitsFor need not name every board that is behind.
func secretProgress(s control.Status) string {
	secret, phases := s.Fleet.Secret, []string{control.SecretComing, control.SecretBoth, control.SecretNext}
	text := Capitalized(secret.Words(), s)
	if i := slices.Index(phases, secret.Phase); i >= 0 {
		text = fmt.Sprintf("Changing the secret (phase %d/%d): %s", i+1, len(phases), secret.Words())
	}
	return text
}

// Capitalized makes a clause the start of a sentence, unless it begins with a name, a path or the like.
func Capitalized(clause string, s control.Status) string {
	first, _, _ := strings.Cut(clause, " ")
	first = strings.TrimRight(first, ":,")
	if first == "" || strings.ContainsFunc(first, func(r rune) bool { return r < 'a' || r > 'z' }) ||
		first == "etcd" || first == s.Board.Name ||
		slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool { return b.Name == first }) {
		return clause
	}
	return strings.ToUpper(clause[:1]) + clause[1:]
}

// stepForSecret returns what the owner must do before a change of the secret can go on, if anything.
func stepForSecret(b control.Board) problem.Remedy {
	blocks := func(cause string) bool {
		return cause == problem.SecretAwaitsVoter.Code || cause == problem.SecretAwaitsDisk.Code
	}
	if blocks(b.Cause) {
		return b.Remedy()
	}
	for _, w := range b.WarningDetails {
		if blocks(w.Remedy.Cause) {
			return w.Remedy
		}
	}
	return problem.Remedy{}
}

// WaitText says why this board is as it is, and what it waits for.
func WaitText(s control.Status) string {
	text := whyWithOutage(s)
	if len(s.Board.WaitsFor) > 0 {
		text += " (waiting for " + control.WaitWords(s.Board.WaitsFor) + ")"
	}
	return text
}

// ThisBoard names the board of a status at the start of a sentence.
func ThisBoard(s control.Status, r wording.Reader) string {
	switch {
	case r.Profile != "":
		return r.Board()
	case s.Board.Name == "":
		return "This board"
	}
	return "This board, " + s.Board.Name + ","
}
