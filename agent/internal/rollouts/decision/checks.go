package decision

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"muster/internal/rollout"
)

// Answer is what is known of one URL of rollout.checks.
type Answer struct {
	At    time.Time // of the last request; zero: none was made
	Good  time.Time // of the last 2xx
	Fault string    // of the last request, in Muster's own words; "": it got a 2xx
}

const (
	maxAnswerAge = 15 * time.Second
	// answeredLately is how long a 2xx counts as "before the change". The change of the board before may have
	// disturbed this board's application for a moment.
	answeredLately = time.Minute
)

// ChecksDue returns the URLs that the gate needs asked now. A board with no change ahead needs none.
func (f Facts) ChecksDue() (urls []string) {
	if change, _ := f.nextChange(); change.ID != "" {
		urls = f.CheckURLs
	}
	return union(urls, f.Record.Trial.Required())
}

func union(a, b []string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(a, b))))
}

func (f Facts) asked(url string) bool {
	at := f.Answers[url].At
	return !at.IsZero() && !f.lasts(at, maxAnswerAge)
}

// checksKnown reports whether the board knows which of its applications work.
func (f Facts) checksKnown() bool {
	return !slices.ContainsFunc(f.CheckURLs, func(url string) bool { return !f.asked(url) })
}

// checksBefore returns the checks of a trial that begins now. A second attempt at a reboot keeps those of the first.
func (f Facts) checksBefore(t rollout.Trial) rollout.Checks {
	urls := union(f.Record.Trial.Required(), slices.DeleteFunc(slices.Clone(f.CheckURLs), func(url string) bool {
		good := f.Answers[url].Good
		return good.IsZero() || f.lasts(good, answeredLately)
	}))
	if len(urls) == 0 {
		return rollout.Checks{}
	}
	return rollout.Checks{Of: t.Change.ID + t.Attempt, URLs: strings.Join(urls, " ")}
}

// failedCheck describes the first required URL that does not answer with 2xx, or returns "".
func (f Facts) failedCheck() string {
	for _, url := range f.Record.Trial.Required() {
		if fault := f.Answers[url].Fault; fault != "" || !f.asked(url) {
			return "the check " + rollout.ShownURL(url) + " " + cmp.Or(fault, "has not responded yet")
		}
	}
	return ""
}
