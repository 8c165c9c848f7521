package rollout

import (
	"slices"
	"strings"
)

// withRoomFor returns the journal without the failures that are only history, if its list is full. next is the failure
// that is about to be added.
func (j Journal) withRoomFor(next Failure) Journal {
	if _, known := j.failureByID(next.ID); known || len(j.Failures) < keptFailures {
		return j
	}
	return j.without(func(f Failure) bool { return j.isHistory(f, next) })
}

// withinLimit returns the journal with no more failures than fit into a message. A fleet exceeds that only if many
// boards report one fault before they hear of each other.
func (j Journal) withinLimit() Journal {
	if len(j.Failures) > maxFailures {
		j = j.without(func(Failure) bool { return false })
	}
	j.Failures = j.Failures[:min(len(j.Failures), maxFailures)]
	return j
}

// without drops the given failures, and all repeated reports. A merge would bring them back, so it begins a new round.
func (j Journal) without(drop func(Failure) bool) Journal {
	var kept Journal
	for _, f := range j.Failures {
		if !drop(f) && !kept.repeats(f) {
			kept.Failures = append(kept.Failures, f)
		}
	}
	if len(kept.Failures) < len(j.Failures) {
		j.Round, j.Failures = j.Round+1, kept.Failures
	}
	return j
}

// isHistory reports whether no board acts on f any more, unless the operator requests that change again. The journal
// does not say which versions the boards run. Only the failure of another version shows that they have moved on.
func (j Journal) isHistory(f, next Failure) bool {
	signedRequest := j.SignedRequest(f.Kind)
	switch {
	case j.stopsSignedRequest(f):
		return false
	case f.Kind == Reboot:
		return f.ID != LocalReboot
	case f.Kind == Package && next.Kind == Package:
		return !slices.Contains([]string{next.versionTag(), Tag(next.From), Tag(signedRequest.Version)}, f.versionTag())
	}
	return !slices.Contains(kinds(), f.Kind)
}

// stopsSignedRequest reports whether f may be what stops the newest signed upgrade or reboot. A board without the
// operator's public key does not store those, so it cannot tell which one is the newest.
func (j Journal) stopsSignedRequest(f Failure) bool {
	known := j.SignedRequest(f.Kind).ID
	return f.ID == known || known == "" && strings.HasPrefix(f.ID, SignedPrefix)
}

// repeats reports whether f is a further report of a change's failure that adds no evidence.
func (j Journal) repeats(f Failure) bool {
	first, _, further := strings.Cut(f.ID, "+")
	known, found := j.failureByID(first)
	with := Journal{Failures: append(slices.Clone(j.Failures), f)}
	return further && found && known.To == f.To && with.Against(f.To) == j.Against(f.To)
}

// versionTag returns the Tag of the version that a package's failure or cancellation is about.
func (f Failure) versionTag() string {
	for _, prefix := range []string{TaggedPrefix, wayBackPrefix} {
		if tag, found := strings.CutPrefix(f.ID, prefix); found {
			return tag
		}
	}
	return Tag(f.To)
}
