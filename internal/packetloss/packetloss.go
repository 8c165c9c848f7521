// Package packetloss decides whether a network link loses packets. A board that is busy, restarting or off also leaves
// probes unanswered, so the package looks at the pattern: a lossy link leaves many separate gaps, and does not delay
// the other answers.
package packetloss

import (
	"slices"
	"time"
)

// A path is good below Low percent of lost round trips, and lossy from High. Between them a verdict stays as it is.
const Low, High = 3, 8

// Late is the round-trip time from which an echo has waited in a queue.
const Late = 250 * time.Millisecond

// minGaps is in how many places echoes must be missing. A board that stalls or restarts leaves one gap.
const minGaps = 5

// Train holds the round-trip times of a row of echoes, in the order of sending; 0: no answer.
type Train []time.Duration

// Answered counts the echoes that came back.
func (t Train) Answered() int { return t.slowerThan(0) }

func (t Train) slowerThan(limit time.Duration) (n int) {
	for _, d := range t {
		if d > limit {
			n++
		}
	}
	return n
}

// Loss returns the percentage of lost echoes, or false if something else than the link may have lost them.
func (t Train) Loss() (percent int, known bool) {
	answered, gaps := t.Answered(), 0
	if answered == 0 {
		return 0, false
	}
	for i := 1; i < len(t); i++ {
		if t[i-1] == 0 && t[i] > 0 {
			gaps++
		}
	}
	// A queue that overflows also drops here and there, but it delays the rest.
	percent = 100 * (len(t) - answered) / len(t)
	if percent >= High && (gaps < minGaps || t.slowerThan(Late) > answered/4) {
		return 0, false
	}
	return percent, true
}

// Rating is what a board knows of its own link.
type Rating int

// The ratings. From Suspect on, the link must be counted again.
const (
	Unknown Rating = iota
	Sound
	Suspect // one count has shown loss
	Lossy
)

// Next returns the rating after a count of the paths to other boards. A link is as good as its best path, and a single
// path does not tell which end loses.
func (r Rating) Next(percents []int) Rating {
	if len(percents) == 0 {
		return Unknown
	}
	switch best := slices.Min(percents); {
	case best == 0, r == Sound && best < Low:
		return Sound
	case r == Lossy && best >= Low:
		return Lossy
	case best < High || len(percents) < 2:
		return Unknown
	case r == Suspect:
		return Lossy
	}
	return Suspect
}
