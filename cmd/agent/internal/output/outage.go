package output

import (
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/internal/problem"
)

// OutageClause returns the headline as a part of a sentence, or "".
func OutageClause(s control.Status) string {
	headline := s.Headline()
	if headline == "" {
		return ""
	}
	return strings.ToLower(headline[:1]) + headline[1:]
}

// whyWithOutage returns this board's reason, after the headline if writes fail.
func whyWithOutage(s control.Status) string {
	// During a recovery, the advice to bring the old voters back would be harmful.
	if clause := OutageClause(s); clause != "" && s.Board.State != string(bootstrap.Recover) {
		return clause + ". In addition, " + s.Board.Why
	}
	return s.Board.Why
}

// NextHint returns this board's hint, or else the remedy for an outage.
func NextHint(s control.Status) problem.Remedy {
	if s.Board.Hint == "" && s.Outage != nil {
		return s.Outage.Remedy()
	}
	return s.Board.Remedy()
}
