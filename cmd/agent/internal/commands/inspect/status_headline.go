package inspect

import (
	"strings"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/wording"
)

// healthText opens status and doctor. width is 0 for one line.
func healthText(h control.Health, r wording.Reader, width int, p output.Palette) string {
	text := output.Sentence(h.Text)
	if h.Level != control.LevelOK { // scripts look for the opening words "All is well"
		text = r.Reported(text)
	}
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
	var text strings.Builder
	text.WriteString(p.Bad(r.Reported(output.Sentence(headline))) + "\n")
	// A standby's own hint knows nothing of the voters' memory.
	if o := s.Outage; o != nil && o.Hint != "" &&
		(s.Board.Hint == "" || o.Cause == control.OutageMemory && s.Board.Hint != o.Hint) {
		for step := range strings.Lines(r.List(o.Remedy(), 0)) {
			text.WriteString(output.Sentence(output.Capitalized(step, s)) + "\n")
		}
	}
	return text.String() + "\n"
}
