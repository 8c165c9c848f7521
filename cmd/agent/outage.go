package main

import (
	"strings"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/wording"
)

// healthText opens status and doctor. width is 0 for one line.
func healthText(h control.Health, width int, p output.Palette) string {
	text := sentence(h.Text)
	if width > 0 {
		text = strings.Join(output.Wrap(text, width, ""), "\n")
	}
	switch h.Level {
	case control.LevelOK:
		text = p.Good(text)
	case control.LevelWeak, control.LevelUnknown:
		text = p.Warn(text)
	case control.LevelBroken:
		text = p.Bad(text)
	}
	return text + "\n"
}

// outageText opens the status while writes fail: the headline, and its remedy unless the board has one of its own.
func outageText(s control.Status, r wording.Reader, p output.Palette) string {
	headline := s.Headline()
	if headline == "" {
		return ""
	}
	text := p.Bad(sentence(headline)) + "\n"
	// A standby's own hint knows nothing of the voters' memory.
	if o := s.Outage; o != nil && o.Hint != "" &&
		(s.Board.Hint == "" || o.Cause == control.OutageMemory && s.Board.Hint != o.Hint) {
		hint := r.List(o.Advice(), 2)
		if !strings.HasPrefix(hint, r.Board()) || r.Profile == "" { // a name keeps its case
			hint = strings.ToUpper(hint[:1]) + hint[1:]
		}
		text += sentence(hint) + "\n"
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
	// During a recovery, the advice to bring the old voters back would be harmful.
	if clause := outageClause(s); clause != "" && s.Board.State != string(bootstrap.Recover) {
		return clause + ". Current state: " + s.Board.Why
	}
	return s.Board.Why
}

// nextHint returns this board's hint, or else the remedy for an outage.
func nextHint(s control.Status) problem.Remedy {
	if s.Board.Hint == "" && s.Outage != nil {
		return s.Outage.Advice()
	}
	return s.Board.Advice()
}
