package page

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"muster/internal/plain"
)

const (
	// maxMentions limits the incidents that one strip's text lists.
	maxMentions = 3
	// briefGap is the longest gap in the record that the text leaves to the picture after a clean stop: every restart makes one.
	briefGap = 2 * time.Minute
)

// title says how much time the timeline covers.
func (p period) title() string {
	switch length := p.now.Sub(p.from); {
	case length < 90*time.Second:
		return "The last minute"
	case length < 100*time.Minute:
		return fmt.Sprintf("The last %.0f minutes", length.Minutes())
	default:
		return fmt.Sprintf("The last %.0f hours", length.Hours())
	}
}

// incidents describes what went wrong in a strip, most recent first, and then the gaps in its record.
func (p period) incidents(spans []span) string {
	if len(spans) == 1 && spans[0].What == unknown {
		return "No data."
	}
	var said []string
	for _, s := range slices.Backward(troubled(spans)) {
		said = append(said, p.incident(s))
	}
	gaps := slices.DeleteFunc(slices.Clone(spans), func(s span) bool { return !p.isGap(s) })
	if n := len(said) - maxMentions; n > 1 {
		said = append(said[:maxMentions], fmt.Sprintf("%d earlier incidents are not listed.", n))
	}
	if len(said) == 0 && !slices.ContainsFunc(gaps, p.hasCut) {
		said = []string{"No interruption seen."}
	}
	switch n := len(gaps); {
	case n > 1:
		said = append(said, fmt.Sprintf("The history has %d gaps, most recently %s.", n, p.gapWords(gaps[n-1])))
	case n == 1:
		said = append(said, "No data "+p.gapWords(gaps[0])+".")
	}
	return strings.Join(said, " ")
}

// isGap reports whether a span is an unknown period that is worth mentioning.
func (p period) isGap(s span) bool {
	return s.What == unknown && (s.To.Sub(s.From) > briefGap || p.hasCut(s))
}

// hasCut reports whether this board lost power in a span, or its agent crashed.
func (p period) hasCut(s span) bool {
	return slices.ContainsFunc(p.cuts, func(at time.Time) bool { return !at.Before(s.From) && at.Before(s.To) })
}

func (p period) gapWords(s span) string {
	words := p.during(s)
	if length := s.To.Sub(s.From); length <= briefGap && s.To.Before(p.now) {
		words = "for " + durationText(length) + " at " + p.clock(s.From)
	}
	if p.hasCut(s) {
		words += ", during which this board stopped unexpectedly"
	}
	return words
}

// key explains one kind of bar.
type key struct{ What, Words string }

// Legend explains the bars and marks that are drawn.
func (t timeline) Legend() []key {
	alike := map[string]string{"yes": "well", unanswered: "wrong", "no": "gone"}
	drawn := map[string]bool{"mark": len(t.Strips[0].LeaderChanges) > 0}
	for _, s := range t.Strips {
		for _, b := range s.Bars {
			drawn[cmp.Or(alike[b.What], b.What)] = true
		}
	}
	return slices.DeleteFunc([]key{{"well", "healthy"}, {"wrong", "needs attention, or no quorum reachable"},
		{"gone", "offline, or writes stopped"}, {gap, "no data"}, {"mark", "new leader"}},
		func(k key) bool { return !drawn[k.What] })
}

func (p period) incident(s span) string {
	lasts, what := !s.To.Before(p.now), "Needed attention"
	switch {
	case s.What == "no":
		what = "Stopped on this board"
	case s.What == unanswered:
		what = "This board could not reach a quorum"
	case s.What == "gone":
		what = "Offline"
	case s.What == "left":
		what = "Out of the fleet"
	case lasts:
		what = "Has needed attention"
	}
	if lasts || !s.From.After(p.from) {
		return what + " " + p.during(s) + "."
	}
	return fmt.Sprintf("%s for %s at %s.", what, durationText(s.To.Sub(s.From)), p.clock(s.From))
}

// during names those ends of a span that lie within the period.
func (p period) during(s span) string {
	switch begins, ends := s.From.After(p.from), s.To.Before(p.now); {
	case begins && ends:
		return "from " + p.clock(s.From) + " to " + p.clock(s.To)
	case begins:
		return "since " + p.clock(s.From)
	case ends:
		return "until " + p.clock(s.To)
	}
	return "the whole time"
}

// leaderWords is a sentence with a space before it, or "" if no change of leader was seen.
func (p period) leaderWords(changes []time.Time, leader string) string {
	switch n := len(changes); n {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf(" %s became the leader at %s.", leader, p.clock(changes[0]))
	default:
		return fmt.Sprintf(" The leader changed %d times, most recently to %s at %s.", n, leader, p.clock(changes[n-1]))
	}
}

func (p period) clock(at time.Time) string { return p.format(at, "15:04") }

// tick labels the time axis, with seconds where minutes would be too coarse.
func (p period) tick(at time.Time) string {
	if p.now.Sub(p.from) < 10*time.Minute {
		return p.format(at, time.TimeOnly)
	}
	return p.clock(at)
}

func (p period) format(at time.Time, layout string) string {
	if at = at.In(p.now.Location()); at.YearDay() != p.now.YearDay() {
		return at.Format(layout) + " yesterday"
	}
	return at.Format(layout)
}

// durationText spells a duration out: in seconds below a minute, else to the minute.
func durationText(d time.Duration) string {
	if d.Round(time.Second) < time.Minute {
		return plain.Count(max(int(d.Round(time.Second).Seconds()), 1), "second")
	}
	all := int(d.Round(time.Minute).Minutes())
	switch hours, minutes := all/60, all%60; {
	case hours == 0:
		return plain.Count(minutes, "minute")
	case minutes == 0:
		return plain.Count(hours, "hour")
	default:
		return plain.Count(hours, "hour") + " " + plain.Count(minutes, "minute")
	}
}
