package rollout

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"muster/internal/wording"
)

// Journal is what the fleet was ordered to change, and what has failed. Merge is commutative and idempotent, so boards
// may exchange their copies in any order.
type Journal struct {
	Editions []Edition `json:"editions"` // the newest first
	Orders   []Order   `json:"orders"`   // the newest of each kind
	// Round counts the owner's orders to resume. A later round replaces Failures and Confirmed.
	Round     int64        `json:"round"`
	Failures  []Failure    `json:"failures"`
	Confirmed Confirmation `json:"confirmed"`
}

// Edition is one version of the fleet's settings. The zero value means that the profile files apply alone.
type Edition struct {
	ID     string  `json:"id"`
	Number int64   `json:"number"`
	Text   string  `json:"text"` // settings.Values
	State  Verdict `json:"state"`
}

// Verdict is the state of an edition. In a merge the higher one wins.
type Verdict int

// The verdicts.
const (
	Open   Verdict = iota
	Done           // all boards that were on have passed; a failure on a late board concerns that board alone
	Failed         // all boards return to the edition before
)

// Change returns the change that brings a board to this edition.
func (e Edition) Change() Change {
	if e.ID == "" {
		return Change{ID: "files", Kind: Settings}
	}
	return Change{ID: e.ID, Kind: Settings, To: strconv.FormatInt(e.Number, 10)}
}

// Order is an upgrade or a reboot of all boards, signed by the owner. Only verified orders may enter a journal.
type Order struct {
	ID        string `json:"id"` // Change.ID of its trials
	Kind      Kind   `json:"kind"`
	Serial    int64  `json:"serial"`
	Version   string `json:"version,omitempty"` // Package: the new version
	Text      string `json:"text"`
	Signature string `json:"signature"`
}

// OrderPrefix begins the ID of every signed order.
const OrderPrefix = "order-"

// Change names the order's change. A board's own change has more fields.
func (o Order) Change() Change { return Change{ID: o.ID, Kind: o.Kind, To: o.Version} }

// Failure says that a change must not be tried again.
type Failure struct {
	Change
	Board string `json:"board"` // the name of the board that went back; "": the owner cancelled the change
	Why   string `json:"why"`
	// Finding is the cause; read it with Reason. Tag leaves it out, because older boards drop it.
	Finding Finding `json:"finding,omitzero"`
}

// String describes the failure in a sentence without its full stop.
func (f Failure) String() string {
	if f.Board == "" {
		return fmt.Sprintf("%s was cancelled", f.Change)
	}
	return fmt.Sprintf("%s failed on %s: %s", f.Change, f.Board, f.NamedWhy())
}

// NamedWhy returns Why for use on any board. The stored text may say "this board", which a reader would take for the
// board that repeats it. It is not rewritten, because Finding refers to it and older boards send it that way.
func (f Failure) NamedWhy() string { return wording.NameBoard(f.Why, f.Board) }

// Confirmation lets the last member take a new minor version of etcd, which ends the way back.
type Confirmation struct {
	Etcd     int   `json:"etcd"`
	Revision int64 `json:"revision"` // of the verified snapshot that was taken for it
}

const (
	keptEditions = 3 // that are done: the present one, the one to go back to, and one in reserve
	keptFailures = 16
	// maxStep bounds the rise of Round in one merge, so that a thief of the secret cannot use up the numbers. Every
	// edition begins a round, so Round also bounds the editions' numbers.
	maxStep = 1 << 16
	// A journal must fit into one message, whatever other boards send.
	maxName  = 256
	maxWhy   = 1000
	maxCause = 32
)

// MaxEditionText is the longest Edition.Text that a journal takes.
const MaxEditionText = 32 << 10

// Merge returns the union of two journals. A round that is far ahead is reached in several merges.
func (j Journal) Merge(o Journal) Journal {
	round := max(j.Round, min(o.Round, j.Round+maxStep))
	heard := slices.DeleteFunc(slices.Clone(o.Editions), func(e Edition) bool {
		return e.ID == "" || len(e.ID) > maxName || len(e.Text) > MaxEditionText || e.Number < 1 ||
			e.Number > max(round, j.Newest().Number)
	})
	j.Editions = mergeEditions(slices.Concat(j.Editions, heard))
	j.Orders = mergeOrders(slices.Concat(j.Orders, o.Orders))
	if o.Round != round {
		j.Round = round
		return j
	}
	if round > j.Round {
		j.Round, j.Failures, j.Confirmed = round, nil, Confirmation{}
	}
	j.Failures = mergeFailures(slices.Concat(j.Failures, o.Failures))
	if cmp.Or(cmp.Compare(o.Confirmed.Etcd, j.Confirmed.Etcd),
		cmp.Compare(o.Confirmed.Revision, j.Confirmed.Revision)) > 0 {
		j.Confirmed = o.Confirmed
	}
	return j
}

// mergeEditions keeps the newest edition and the last ones that are done. Of two with one number, which two boards can
// issue at the same moment, the higher ID wins.
func mergeEditions(all []Edition) (kept []Edition) {
	slices.SortFunc(all, func(a, b Edition) int {
		return cmp.Or(cmp.Compare(b.Number, a.Number), cmp.Compare(b.ID, a.ID), cmp.Compare(b.State, a.State),
			cmp.Compare(a.Text, b.Text))
	})
	// Only the newest edition can still fail. Otherwise a board that was away could take a finished one from the
	// others.
	if len(all) > 0 {
		newest := all[0].Number
		all = slices.DeleteFunc(all, func(e Edition) bool { return e.Number != newest && e.State != Done })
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

// mergeOrders keeps the newest order of each kind.
func mergeOrders(all []Order) []Order {
	all = slices.DeleteFunc(all, func(o Order) bool { return !slices.Contains(kinds(), o.Kind) })
	slices.SortFunc(all, func(a, b Order) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Serial, a.Serial), cmp.Compare(b.ID, a.ID),
			cmp.Compare(a.Signature, b.Signature))
	})
	return slices.CompactFunc(all, func(a, b Order) bool { return a.Kind == b.Kind })
}

// mergeFailures keeps one failure of each change. A board's failure says more than the owner's cancellation.
// WithFailure stays well below the limit on their number.
func mergeFailures(all []Failure) []Failure {
	for i, f := range all {
		all[i].Kind = Kind(Cut(string(f.Kind), maxName))
		all[i].Board, all[i].Why = Cut(f.Board, maxName), Cut(f.Why, maxWhy)
		if x := f.Finding; max(len(x.Cause), len(x.Of), len(x.Attempt)) > maxCause {
			all[i].Finding = Reason{CauseUnknown, f.Why}.Finding()
		}
	}
	all = append(all, displacedByRecalls(all)...)
	all = slices.DeleteFunc(all, func(f Failure) bool { return max(len(f.ID), len(f.From), len(f.To)) > maxName })
	slices.SortFunc(all, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.ID, b.ID), cmp.Compare(b.Board, a.Board), cmp.Compare(a.Why, b.Why),
			cmp.Compare(b.From, a.From), cmp.Compare(b.To, a.To), cmp.Compare(b.Etcd, a.Etcd),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(b.Finding.Cause, a.Finding.Cause),
			cmp.Compare(b.Finding.Of, a.Finding.Of), cmp.Compare(b.Finding.Attempt, a.Finding.Attempt))
	})
	all = slices.CompactFunc(all, func(a, b Failure) bool { return a.ID == b.ID })
	return all[:min(len(all), 2*keptFailures)]
}

// Cut shortens a text to at most n bytes, and leaves no part of a character, which JSON would replace.
func Cut(text string, n int) string { return strings.ToValidUTF8(text[:min(len(text), n)], "") }

// Equal reports whether two journals have the same content.
func (j Journal) Equal(o Journal) bool {
	return slices.Equal(j.Editions, o.Editions) && slices.Equal(j.Orders, o.Orders) && j.Round == o.Round &&
		slices.Equal(j.Failures, o.Failures) && j.Confirmed == o.Confirmed
}

// Newest returns the last edition that was ordered, whatever its state.
func (j Journal) Newest() Edition {
	if len(j.Editions) == 0 {
		return Edition{}
	}
	return j.Editions[0]
}

// good returns the edition that all boards are to run, or with n = 1 the one before.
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

// Desired returns the edition that all boards are to run.
func (j Journal) Desired() Edition { return j.good(0) }

// Previous returns the edition before Desired.
func (j Journal) Previous() Edition { return j.good(1) }

// Finished returns the newest edition that is done.
func (j Journal) Finished() Edition {
	if e := j.Desired(); e.State == Done {
		return e
	}
	return j.Previous()
}

// WithEdition opens the next edition. It drops the failures of earlier editions, which nobody tries again.
func (j Journal) WithEdition(text string) Journal {
	number := j.Newest().Number + 1
	j = j.nextRound(func(f Failure) bool { return f.Kind != Settings })
	return j.Merge(Journal{Editions: []Edition{{ID: fmt.Sprintf("settings-%d-%s", number, digest(text, 8)),
		Number: number, Text: text}}})
}

// WithFailure records that a change must not be tried again.
func (j Journal) WithFailure(f Failure) Journal {
	if _, known := j.failureByID(f.ID); !known && len(j.Failures) >= keptFailures {
		j = j.Resumed()
	}
	j = j.Merge(Journal{Round: j.Round, Failures: []Failure{f}})
	if e := j.Newest(); e.ID == f.ID {
		j = j.WithVerdict(Failed)
	}
	return j
}

// WithVerdict sets the state of the newest edition.
func (j Journal) WithVerdict(v Verdict) Journal {
	e := j.Newest()
	e.State = v
	return j.Merge(Journal{Editions: []Edition{e}})
}

// Resumed forgets the failures, so that the owner can order the same package again. A signed order that has failed
// stays stopped, or the boards would try it again at once.
func (j Journal) Resumed() Journal {
	j = j.nextRound(func(f Failure) bool {
		// A board without the owner's key cannot tell which order is the present one.
		known := j.Order(f.Kind).ID
		return f.ID == known || known == "" && strings.HasPrefix(f.ID, OrderPrefix)
	})
	for i, f := range j.Failures {
		j.Failures[i] = Failure{Change: Change{ID: f.ID, Kind: f.Kind}}
	}
	return j
}

func (j Journal) nextRound(keep func(Failure) bool) Journal {
	j.Round, j.Confirmed = j.Round+1, Confirmation{}
	j.Failures = slices.DeleteFunc(slices.Clone(j.Failures), func(f Failure) bool { return !keep(f) })
	return j
}

// Failure returns the failure that forbids a change. A version that has failed is forbidden however it was ordered.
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

// TaggedPrefix and a tag make the ID under which a board cancels a version that it knows only from badges.
const TaggedPrefix = "package#"

// Forbids reports whether the version of a tag has failed or was cancelled.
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

// Order returns the newest signed order of a kind; zero if there is none.
func (j Journal) Order(kind Kind) Order {
	for _, o := range j.Orders {
		if o.Kind == kind {
			return o
		}
	}
	return Order{}
}

// Tag is a short digest of all but the signed orders; "" for an empty journal. Boards without the owner's key ignore
// those orders, and must still agree with the others.
func (j Journal) Tag() string {
	if len(j.Editions) == 0 && len(j.Failures) == 0 && j.Round == 0 && j.Confirmed == (Confirmation{}) {
		return ""
	}
	text := fmt.Sprint(j.Round, j.Confirmed)
	for _, e := range j.Editions {
		text += fmt.Sprint(" ", e.ID, " ", e.State)
	}
	for _, f := range j.Failures {
		text += " " + f.ID + " " + f.Board
	}
	return Tag(text)
}

// OrdersTag is a short digest of the signed orders; "" without any.
func (j Journal) OrdersTag() string {
	if len(j.Orders) == 0 {
		return ""
	}
	text := ""
	for _, o := range j.Orders {
		text += o.ID + " "
	}
	return Tag(text)
}
