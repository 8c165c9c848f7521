package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/internal/quote"
)

// Journal records the changes that were requested for the fleet, and those that have failed. Merge is commutative and
// idempotent, so boards can exchange their copies in any order.
type Journal struct {
	Editions       []Edition       `json:"editions"` // the settings revisions, newest first
	SignedRequests []SignedRequest `json:"orders"`   // the newest signed upgrade and the newest signed reboot
	// Round increases whenever the rollouts are resumed, a new settings revision is added, or old failures are dropped.
	// In a merge, Failures and Confirmed of a later round replace those of an earlier one, but see [Journal.outlasting].
	Round     int64        `json:"round"`
	Failures  []Failure    `json:"failures"`
	Confirmed Confirmation `json:"confirmed"`
}

// Edition is a settings revision, which is a numbered version of the fleet's settings that overrides the profile files.
// The zero value means that only the profile files apply.
type Edition struct {
	ID     string  `json:"id"`
	Number int64   `json:"number"`
	Text   string  `json:"text"` // the settings.Values as text
	State  Verdict `json:"state"`
}

// Verdict says whether a settings revision is still being rolled out, has succeeded or has failed. In a merge, Done
// wins over both others, and Failed over Open.
type Verdict int

// The states of a settings revision.
const (
	Open   Verdict = iota
	Done           // all online boards have passed, and a later failure affects only its own board
	Failed         // all boards roll back to the previous revision
)

// Change returns the change that applies this settings revision to a board.
func (e Edition) Change() Change {
	if e.ID == "" {
		return Change{ID: "files", Kind: Settings}
	}
	return Change{ID: e.ID, Kind: Settings, To: strconv.FormatInt(e.Number, 10)}
}

// confirmedPrefix is put before the ID of a completed revision that has met a rival with the same number. It sorts after
// all other IDs, so every version's merge picks that revision, and boards with different versions still agree.
const confirmedPrefix = "~"

// OriginalID returns the ID under which the revision was requested.
func (e Edition) OriginalID() string { return originalID(e.ID) }

func originalID(id string) string { return strings.TrimPrefix(id, confirmedPrefix) }

// SignedRequest is a signed upgrade or a signed reboot of all boards. It may be added to a journal only after the
// operator's signature has been verified.
type SignedRequest struct {
	ID        string `json:"id"` // the Change.ID under which each board carries it out
	Kind      Kind   `json:"kind"`
	Serial    int64  `json:"serial"`
	Version   string `json:"version,omitempty"` // the new version, for an upgrade
	Text      string `json:"text"`
	Signature string `json:"signature"`
}

// SignedPrefix is the start of the ID of every signed upgrade or reboot. Boards store and exchange these IDs.
const SignedPrefix = "order-"

// Change returns the change that the signed upgrade or reboot asks for. The change that a board actually makes has more
// fields set.
func (o SignedRequest) Change() Change { return Change{ID: o.ID, Kind: o.Kind, To: o.Version} }

// Failure records that a change has failed or was cancelled, and must not be tried again.
type Failure struct {
	Change
	// Board is the name of the board on which the change failed. It is "" if the operator cancelled the change.
	Board string `json:"board"`
	Why   string `json:"why"`
	// Finding is the cause, and should be read with [Failure.Reason]. [Journal.Tag] leaves it out, because a stored
	// rollout.json may lack it.
	Finding Finding `json:"finding,omitzero"`
}

// String describes the failure in one sentence, without the final period.
func (f Failure) String() string {
	if f.Board == "" {
		return fmt.Sprintf("%s was cancelled", f.Change)
	}
	return fmt.Sprintf("%s failed on %s: %s", f.Change, f.Board, f.Why)
}

// Confirmation is the operator's permission for the last member to upgrade to a new minor version of etcd. After that
// upgrade, the fleet can no longer roll back.
type Confirmation struct {
	Etcd     int   `json:"etcd"`
	Revision int64 `json:"revision"` // the revision of the verified snapshot that was taken beforehand
}

const (
	// keptEditions is how many completed settings revisions a journal keeps: the current one, the one to roll back to,
	// and one in reserve.
	keptEditions = 3
	// keptFailures is the number of failures from which a journal drops those that are only history.
	keptFailures = 16
	// maxStep limits how far Round can increase in one merge, so that someone who has stolen the secret cannot exhaust
	// the numbers. Every settings revision begins a new round, so Round also limits the numbers of the revisions.
	maxStep = 1 << 16
	// These limits ensure that a journal fits into one message, whatever other boards send.
	maxFailures = 2 * keptFailures
	maxName     = 256
	maxWhy      = 1000
	maxCause    = 32
)

// MaxEditionText is the maximum length of an Edition.Text that a journal accepts.
const MaxEditionText = 32 << 10

// Merge returns the union of two journals. If the other journal's round is far ahead, it takes several merges to catch
// up.
func (j Journal) Merge(o Journal) Journal {
	round := max(j.Round, min(o.Round, j.Round+maxStep))
	heard := slices.DeleteFunc(slices.Clone(o.Editions), func(e Edition) bool {
		return e.ID == "" || len(e.ID) > maxName || len(e.Text) > MaxEditionText || e.Number < 1 ||
			e.Number > max(round, j.Newest().Number)
	})
	switch {
	case o.Round > round:
		j.Round, o.Failures, o.Confirmed = round, nil, Confirmation{}
	case o.Round < j.Round:
		o.Failures, o.Confirmed = o.outlasting(j), Confirmation{}
	case o.Round > j.Round:
		j.Round, j.Failures, j.Confirmed = round, j.outlasting(o), Confirmation{}
	}
	j.Editions = mergeEditions(slices.Concat(j.Editions, heard))
	j.SignedRequests = mergeSignedRequests(slices.Concat(j.SignedRequests, o.SignedRequests))
	j.Failures = mergeFailures(slices.Concat(j.Failures, o.Failures))
	if cmp.Or(cmp.Compare(o.Confirmed.Etcd, j.Confirmed.Etcd),
		cmp.Compare(o.Confirmed.Revision, j.Confirmed.Revision)) > 0 {
		j.Confirmed = o.Confirmed
	}
	return j.withinLimit()
}

// outlasting returns the failures that still hold in a journal of a later round. A new settings revision begins a round,
// but drops only the failures of settings. So if revisions account for all the rounds in between, the later journal lacks
// the other failures only because it has not heard of them.
func (j Journal) outlasting(later Journal) []Failure {
	if later.Round-j.Round > later.Newest().Number-j.Newest().Number {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(j.Failures), func(f Failure) bool { return f.Kind == Settings })
}

// mergeEditions keeps the newest settings revision and the last few completed ones. Two boards can issue the same
// number before they hear of each other. A revision that has completed then wins, and otherwise the higher ID.
func mergeEditions(all []Edition) (kept []Edition) {
	slices.SortFunc(all, func(a, b Edition) int {
		return cmp.Or(cmp.Compare(b.Number, a.Number), cmp.Compare(b.ID, a.ID), cmp.Compare(b.State, a.State),
			cmp.Compare(a.Text, b.Text))
	})
	// Only the newest revision can still fail. Otherwise a board that returns after being offline could make the others
	// drop a revision that they have completed.
	if len(all) > 0 {
		newest := all[0].Number
		all = slices.DeleteFunc(all, func(e Edition) bool { return e.Number != newest && e.State != Done })
		if i := slices.IndexFunc(all, func(e Edition) bool { return e.Number == newest && e.State == Done }); i > 0 {
			all[0] = all[i]
			all[0].ID = confirmedPrefix + all[i].OriginalID()
		}
	}
	done := 0
	for i, e := range slices.CompactFunc(all, func(a, b Edition) bool { return a.Number == b.Number }) {
		if e.State == Done {
			done++
		}
		if i == 0 || e.State == Done && done <= keptEditions {
			kept = append(kept, e)
		}
	}
	return kept
}

// mergeSignedRequests keeps the newest signed upgrade and the newest signed reboot.
func mergeSignedRequests(all []SignedRequest) []SignedRequest {
	all = slices.DeleteFunc(all, func(o SignedRequest) bool { return !slices.Contains(kinds(), o.Kind) })
	slices.SortFunc(all, func(a, b SignedRequest) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Serial, a.Serial), cmp.Compare(b.ID, a.ID),
			cmp.Compare(a.Signature, b.Signature))
	})
	return slices.CompactFunc(all, func(a, b SignedRequest) bool { return a.Kind == b.Kind })
}

// mergeFailures keeps one failure for each change. It prefers a board's failure to the operator's cancellation, because
// that is more informative.
func mergeFailures(all []Failure) []Failure {
	for i, f := range all {
		all[i].Kind = Kind(quote.Cut(string(f.Kind), maxName))
		all[i].Board, all[i].Why = quote.Cut(f.Board, maxName), quote.Cut(f.Why, maxWhy)
		if x := f.Finding; max(len(x.Cause), len(x.Of), len(x.Attempt)) > maxCause {
			all[i].Finding = Reason{CauseUnknown, f.Why}.Finding()
		}
	}
	all = slices.DeleteFunc(all, func(f Failure) bool { return max(len(f.ID), len(f.From), len(f.To)) > maxName })
	slices.SortFunc(all, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(b.Board, a.Board), cmp.Compare(a.Why, b.Why),
			cmp.Compare(b.From, a.From), cmp.Compare(b.To, a.To), cmp.Compare(b.Etcd, a.Etcd),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Finding.Cause, a.Finding.Cause),
			cmp.Compare(b.Finding.Of, a.Finding.Of), cmp.Compare(b.Finding.Attempt, a.Finding.Attempt))
	})
	return slices.CompactFunc(all, func(a, b Failure) bool { return a.ID == b.ID })
}

// Equal reports whether two journals have the same content.
func (j Journal) Equal(o Journal) bool {
	return slices.Equal(j.Editions, o.Editions) && slices.Equal(j.SignedRequests, o.SignedRequests) && j.Round == o.Round &&
		slices.Equal(j.Failures, o.Failures) && j.Confirmed == o.Confirmed
}

// Newest returns the most recently requested settings revision, whatever its state.
func (j Journal) Newest() Edition {
	if len(j.Editions) == 0 {
		return Edition{}
	}
	return j.Editions[0]
}

// good returns the nth newest settings revision that has not failed. With n = 0 that is the one that all boards should
// run, and with n = 1 the one before it.
func (j Journal) good(n int) Edition {
	for _, e := range j.Editions {
		if e.State != Failed {
			if n == 0 {
				return e
			}
			n--
		}
	}
	return Edition{}
}

// Desired returns the settings revision that all boards should run.
func (j Journal) Desired() Edition { return j.good(0) }

// Previous returns the settings revision before Desired.
func (j Journal) Previous() Edition { return j.good(1) }

// Finished returns the newest settings revision whose rollout has completed.
func (j Journal) Finished() Edition {
	if e := j.Desired(); e.State == Done {
		return e
	}
	return j.Previous()
}

// WithEdition adds a new settings revision. It drops the failures of earlier revisions, because no board will try those
// again.
func (j Journal) WithEdition(text string) Journal {
	return j.withEdition(text, j.Newest().Number+1)
}

// WithRestored adds the settings from a snapshot as a completed revision, because the fleet has run them before. The
// revision gets at least its former number, so that an old SD card that returns cannot replace it with an earlier one.
func (j Journal) WithRestored(text string, number int64) Journal {
	return j.withEdition(text, max(min(number, maxStep), j.Newest().Number+1)).WithVerdict(Done)
}

func (j Journal) withEdition(text string, number int64) Journal {
	j = j.nextRound(func(f Failure) bool { return f.Kind != Settings })
	j.Round = max(j.Round, number)
	return j.Merge(Journal{Editions: []Edition{{ID: fmt.Sprintf("settings-%d-%s", number, digest(text, 8)),
		Number: number, Text: text}}})
}

// WithFailure records that a change must not be tried again.
func (j Journal) WithFailure(f Failure) Journal {
	j = j.withRoomFor(f)
	j = j.Merge(Journal{Round: j.Round, Failures: []Failure{f}})
	if e := j.Newest(); e.ID == f.ID && e.State == Open {
		j = j.WithVerdict(Failed)
	}
	return j
}

// WithVerdict sets the state of the newest settings revision.
func (j Journal) WithVerdict(v Verdict) Journal {
	e := j.Newest()
	e.State = v
	return j.Merge(Journal{Editions: []Edition{e}})
}

// Resumed clears the failures, so that the operator can request the same package again. A signed upgrade or reboot that
// has failed remains cancelled, because the boards would otherwise retry it immediately.
func (j Journal) Resumed() Journal {
	j = j.nextRound(j.stopsSignedRequest)
	for i, f := range j.Failures {
		j.Failures[i] = Failure{ID: f.ID, Kind: f.Kind}
	}
	return j
}

func (j Journal) nextRound(keep func(Failure) bool) Journal {
	j.Round, j.Confirmed = j.Round+1, Confirmation{}
	j.Failures = slices.DeleteFunc(slices.Clone(j.Failures), func(f Failure) bool { return !keep(f) })
	return j
}

// Failure returns the failure that blocks a change, if there is one. A version that has failed is blocked no matter how
// it was requested.
func (j Journal) Failure(c Change) (Failure, bool) {
	if f, ok := j.failureByID(c.ID); ok {
		f.To = cmp.Or(f.To, c.To)
		return f, true
	}
	for _, f := range j.Failures {
		if c.Kind == Package && f.Kind == Package && (f.To == c.To || f.ID == TaggedPrefix+Tag(c.To)) {
			f.To = c.To
			return f, true
		}
	}
	return Failure{}, false
}

// TaggedPrefix, followed by the Tag of a version, is the ID under which a board cancels a version of which it has seen
// only that tag in the gossip metadata.
const TaggedPrefix = "package#"

// Forbids reports whether the version with the given tag has failed or was cancelled.
func (j Journal) Forbids(tag string) bool {
	return slices.ContainsFunc(j.Failures, func(f Failure) bool {
		return f.Kind == Package && (VersionTag(f.To) == tag || f.ID == TaggedPrefix+tag)
	})
}

func (j Journal) failureByID(id string) (Failure, bool) {
	i := slices.IndexFunc(j.Failures, func(f Failure) bool { return f.ID == id })
	if i < 0 {
		return Failure{}, false
	}
	return j.Failures[i], true
}

// SignedRequest returns the newest signed upgrade or reboot of the given kind, or the zero value if there is none.
func (j Journal) SignedRequest(kind Kind) SignedRequest {
	for _, o := range j.SignedRequests {
		if o.Kind == kind {
			return o
		}
	}
	return SignedRequest{}
}

// Tag returns a short digest by which boards compare their journals, or "" for an empty journal. It leaves out the
// signed upgrades and reboots, because boards without the operator's public key ignore those and must still agree with
// the others.
func (j Journal) Tag() string {
	if len(j.Editions) == 0 && len(j.Failures) == 0 && j.Round == 0 && j.Confirmed == (Confirmation{}) {
		return ""
	}
	var text strings.Builder
	text.WriteString(fmt.Sprint(j.Round, j.Confirmed))
	for _, e := range j.Editions {
		text.WriteString(fmt.Sprint(" ", e.ID, " ", e.State))
	}
	for _, f := range j.Failures {
		text.WriteString(" " + f.ID + " " + f.Board)
	}
	return Tag(text.String())
}

// SignedTag returns a short digest of the signed upgrades and reboots, or "" if there are none.
func (j Journal) SignedTag() string {
	if len(j.SignedRequests) == 0 {
		return ""
	}
	var text strings.Builder
	for _, o := range j.SignedRequests {
		text.WriteString(o.ID + " ")
	}
	return Tag(text.String())
}
