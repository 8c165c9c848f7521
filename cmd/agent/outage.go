package main

import (
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
)

// summaryText opens the status.
func summaryText(s control.Status, p output.Palette) string {
	if text := outageText(s, p); text != "" {
		return text
	}
	summary := s.Summary()
	text := sentence(summary.Text)
	switch summary.Standing {
	case bootstrap.Well:
		text = p.Good(text)
	case bootstrap.Wrong:
		text = p.Warn(text)
	}
	return text + "\n"
}

// outageText opens the status while writes fail: the headline, and its remedy unless the board has one of its own.
func outageText(s control.Status, p output.Palette) string {
	headline := s.Headline()
	if headline == "" {
		return ""
	}
	text := p.Bad(sentence(headline)) + "\n"
	// A standby's own hint knows nothing of the voters' memory.
	if o := s.Outage; o != nil && o.Hint != "" &&
		(s.Board.Hint == "" || o.Cause == control.OutageMemory && s.Board.Hint != o.Hint) {
		text += sentence(strings.ToUpper(s.Outage.Hint[:1])+s.Outage.Hint[1:]) + "\n"
	}
	return text + "\n"
}

// outageClause returns the headline as a part of a sentence, or "".
func outageClause(s control.Status) string {
	headline := s.Headline()
	if headline == "" {
		return ""
	}
	return strings.ToLower(headline[:1]) + headline[1:]
}

// whyWithOutage returns this board's reason, after the headline if writes fail.
func whyWithOutage(s control.Status) string {
	if clause := outageClause(s); clause != "" {
		return clause + "; on this board: " + s.Board.Why
	}
	return s.Board.Why
}

// nextHint returns this board's hint, or else the remedy for an outage.
func nextHint(s control.Status) string {
	if s.Board.Hint == "" && s.Outage != nil {
		return s.Outage.Hint
	}
	return s.Board.Hint
}
