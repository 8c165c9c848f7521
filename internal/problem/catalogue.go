package problem

import (
	"slices"
	"strings"
)

// Grade is how grave a problem is.
type Grade string

// The grades, the gravest first.
const (
	Broken  Grade = "broken"  // a person is needed
	Weak    Grade = "weak"    // it works, and could work better
	Unknown Grade = "unknown" // nobody could tell
	Fine    Grade = "ok"
)

// Scope says whose problem it is.
type Scope string

// The scopes.
const (
	OfBoard   Scope = "board"
	OfCluster Scope = "cluster" // each board may report the same problem in its own words
)

// Class says where a kind is reported. An ID is unique within its class.
type Class string

// The classes.
const (
	Warning Class = "warning" // by a board, whatever the board does next
	State   Class = "state"   // by a board, as the row of the decision table that it is in
	Check   Class = "check"   // by doctor, from the reports of several boards
	Refusal Class = "refusal" // in reply to a request
)

// Kind is a problem under the ID that programs know. The ID is a promise.
type Kind struct {
	Class   Class
	ID      string
	Grade   Grade
	Scope   Scope  // OfBoard unless it is set
	Brief   string // a short clause that can follow "but": "the cluster refuses all writes"
	Meaning string // for the manual's table, in Markdown
	Remedy  string // the template of the usual remedy
	// Precaution marks advice about something that has not failed. It does not lower the fleet's health.
	Precaution bool
	// Common marks a warning that every board derives by itself, from gossip or from the fleet's shared records.
	Common bool
	// Witness marks a warning about a fault between boards, which any number of them may notice.
	Witness bool

	template template
	brief    string // Brief, with the placeholder {BOARD} for the board that has the problem
}

// BriefOn returns Brief for a reader on another board.
func (k *Kind) BriefOn(board string) string {
	if k.brief == k.Brief {
		return board + " reports that " + k.Brief
	}
	return strings.ReplaceAll(k.brief, "{BOARD}", board)
}

// Shared reports whether a board tells the others of this warning. It does not if they detect the problem themselves:
// all boards would change their gossip metadata at once, and that warning would hide their own.
func (k *Kind) Shared() bool {
	return k.Class == Warning && k.Scope != OfCluster && !k.Common && !k.Precaution
}

// Usual returns the usual remedy if it needs no facts. Only the reporting board could fill placeholders.
func (k *Kind) Usual() Remedy {
	if len(k.template.placeholders) > 0 {
		return Remedy{}
	}
	return Remedy{Steps: k.template.steps}
}

// Cause is one reason for a problem. Several kinds may have the same cause.
type Cause struct {
	Code   string
	Grade  Grade  // replaces the kind's grade, if it is set
	Advice string // the template of the remedy; "" if waiting is enough

	template template
}

// The entries enter these lists while the package is initialized. Nothing changes them afterwards.
var (
	kinds  []*Kind
	causes []*Cause
	index  = map[kindKey]*Kind{} // the decision looks up the state of every board in every pass
)

type kindKey struct {
	class Class
	id    string
}

func define(class Class, k Kind) *Kind {
	if k.Class = class; k.Scope == "" {
		k.Scope = OfBoard
	}
	k.template, k.brief = parseTemplate(k.Remedy), k.Brief
	k.Brief = strings.ReplaceAll(k.brief, "{BOARD}", "this board")
	kinds, index[kindKey{class, k.ID}] = append(kinds, &k), &k
	return &k
}

func warning(k Kind) *Kind { return define(Warning, k) }

// check defines a finding of doctor. One that has the ID of a warning or a state needs no Meaning.
func check(k Kind) *Kind { return define(Check, k) }

func cause(code, advice string) *Cause {
	c := &Cause{Code: code, Advice: advice, template: parseTemplate(advice)}
	causes = append(causes, c)
	return c
}

// graded makes the cause replace the grade of the kind.
func (c *Cause) graded(g Grade) *Cause {
	c.Grade = g
	return c
}

// Kinds returns the catalogue's kinds of one class.
func Kinds(class Class) []*Kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k *Kind) bool { return k.Class != class })
}

// Lookup returns the kind with that ID, or nil if this version has none.
func Lookup(class Class, id string) *Kind { return index[kindKey{class, id}] }
