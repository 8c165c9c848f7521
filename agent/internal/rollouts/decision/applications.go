package decision

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"muster/bootstrap"
	"muster/internal/rollout"
)

const (
	// failsAfter is how long a URL must fail before that is reported; startsWithin, if it has not answered this agent.
	failsAfter   = 20 * time.Second
	startsWithin = 40 * time.Second
	// sharedAfter is how long a URL must seem to answer on two boards. When a role moves, the gossip metadata shows
	// that only after a delay.
	sharedAfter = 30 * time.Second
)

// Applications is what a board knows of the URLs of rollout.checks between changes, by URL. It is no part of Facts, so
// that no rollout can rest on it.
type Applications map[string]urlRecord

type urlRecord struct {
	answered, shared, fails bool // stored

	asked, answeredThisRun bool
	failingSince           time.Time // zero: the last request got a 2xx
	togetherSince          time.Time // with one other board
}

func (w urlRecord) up() bool { return w.asked && w.failingSince.IsZero() }

// ApplicationsOf is the inverse of Stored.
func ApplicationsOf(stored []rollout.Answered) Applications {
	a := Applications{}
	for _, s := range stored {
		a[s.URL] = urlRecord{answered: true, shared: s.Shared, fails: s.Fails}
	}
	return a
}

// Stored returns what must outlast the agent. It stays the same while the answers do.
func (a Applications) Stored() (stored []rollout.Answered) {
	for _, url := range slices.Sorted(maps.Keys(a)) {
		if w := a[url]; w.answered {
			stored = append(stored, rollout.Answered{URL: url, Shared: w.shared, Fails: w.fails})
		}
	}
	return stored
}

// Note takes the result of a request, and reports whether the URL has thereby stopped answering.
func (a Applications) Note(url string, good bool, at time.Time) (stopped bool) {
	w := a[url]
	if w.asked = true; good {
		w.answered, w.answeredThisRun, w.fails, w.failingSince = true, true, false, time.Time{}
	} else {
		patience := startsWithin
		if w.answeredThisRun {
			patience = failsAfter
		}
		w.failingSince = cmp.Or(w.failingSince, at)
		stopped = w.answered && !w.fails && at.Sub(w.failingSince) >= patience
		w.fails = w.fails || stopped
	}
	a[url] = w
	return stopped
}

// Fold learns which URLs answer on several boards, and forgets those that have left the settings for good.
func (a Applications) Fold(f Facts) {
	mayReturn := f.Record.Trial.Phase != "" || f.Record.Behind() ||
		f.Record.Journal.Desired().ID != "" && f.Record.Journal.Desired().State == rollout.Open
	for url, w := range a {
		if !slices.Contains(f.CheckURLs, url) && !mayReturn {
			delete(a, url)
		} else if w.answered && !w.shared {
			a[url] = w.among(f, rollout.URLTag(url))
		}
	}
}

// among compares a URL that has so far answered alone with the other boards.
func (w urlRecord) among(f Facts, tag string) urlRecord {
	others := 0
	for _, p := range f.State.Peers {
		state := bootstrap.CheckOf(p, tag)
		if state.Up() {
			others++
		}
		w.shared = w.shared || state == bootstrap.CheckUp || state == bootstrap.CheckFails
	}
	if w.togetherSince = cmp.Or(w.togetherSince, f.State.Now); others == 0 || !w.up() {
		w.togetherSince = time.Time{}
	}
	w.shared = w.shared || w.up() && others > 1 || f.lasts(w.togetherSince, sharedAfter)
	return w
}

// Checks returns the state of each of the URLs.
func (a Applications) Checks(urls []string) (checks []bootstrap.Check) {
	for _, url := range slices.Sorted(slices.Values(urls)) {
		checks = append(checks, bootstrap.Check{Tag: rollout.URLTag(url), URL: rollout.ShownURL(url),
			State: a[url].state()})
	}
	return checks
}

func (w urlRecord) state() bootstrap.CheckState {
	switch {
	case w.fails && w.shared:
		return bootstrap.CheckFails
	case w.fails:
		return bootstrap.CheckFailsAlone
	case w.up() && w.shared:
		return bootstrap.CheckUp
	case w.up():
		return bootstrap.CheckUpAlone
	case w.answered:
		return bootstrap.CheckPending
	case w.asked:
		return bootstrap.CheckNever
	}
	return ""
}
