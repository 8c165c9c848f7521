package rollout

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Step is what a board does in a rollout, as the other boards see it.
type Step string

// The steps. From StepChanging on, the board holds the lock.
const (
	StepNone      Step = ""
	StepPreparing Step = "preparing" // it fetches a package, or waits for root to take up a signed order
	StepWaiting   Step = "waiting"
	StepAside     Step = "aside"   // it has a change to make and cannot begin; the others do not wait for it
	StepConfirm   Step = "confirm" // it is the last member with the old etcd, and waits for the owner
	StepChanging  Step = "changing"
	StepChecking  Step = "checking"
	StepBack      Step = "going-back"
	StepHalted    Step = "halted"
)

// Holds reports whether a board in this step holds the lock.
func (s Step) Holds() bool {
	return s == StepChanging || s == StepChecking || s == StepBack || s == StepHalted
}

// Queued reports whether a board in this step is about to ask for the lock.
func (s Step) Queued() bool { return s == StepPreparing || s == StepWaiting }

// Mark is the part of a badge that concerns rollouts. The zero value is that of a version without rollouts.
type Mark struct {
	Settings string // Tag of the fleet-wide settings in force
	Journal  string // Journal.Tag
	Orders   string // Journal.OrdersTag
	Step     Step
	Kind     Kind
	Claimed  bool   // the board changes without the lock, because etcd's database is full
	Package  string // tag of the version that the board waits for, tries or has on probation
}

// The letter of a step or kind on the badge is "a" plus its place in these lists. Append only.
func steps() []Step {
	return []Step{StepPreparing, StepWaiting, StepAside, StepConfirm, StepChanging, StepChecking, StepBack, StepHalted}
}
func kinds() []Kind { return []Kind{Settings, Package, Reboot} }

// String encodes the mark. A badge has little room, so empty fields at the end are left out.
func (m Mark) String() string {
	step, claimed := letter(steps(), m.Step)+letter(kinds(), m.Kind), ""
	if m.Step == StepNone {
		step = ""
	}
	if m.Claimed {
		claimed = "c"
	}
	return strings.TrimRight(strings.Join([]string{m.Settings, m.Journal, m.Orders, step, claimed, m.Package}, "."), ".")
}

// ParseMark decodes a mark. A step of a newer version counts as one that holds the lock.
func ParseMark(text string) Mark {
	var fields [6]string
	for i := range fields {
		fields[i], text, _ = strings.Cut(text, ".")
	}
	m := Mark{Settings: fields[0], Journal: fields[1], Orders: fields[2], Claimed: fields[4] != "", Package: fields[5]}
	if step := fields[3] + "?"; len(step) >= 2 { // a kind of a newer version has no letter here
		m.Step, m.Kind = ofLetter(steps(), step[0], StepChanging), ofLetter(kinds(), step[1], Package)
	}
	return m
}

func letter[T comparable](list []T, value T) string {
	for i, v := range list {
		if v == value {
			return string(rune('a' + i))
		}
	}
	return ""
}

func ofLetter[T any](list []T, letter byte, unknown T) T {
	if i := int(letter) - 'a'; i >= 0 && i < len(list) {
		return list[i]
	}
	return unknown
}

// Tag returns a digest of 24 bits, for a badge.
func Tag(text string) string { return digest(text, 4) }

// VersionTag is Tag, and "" for no version.
func VersionTag(version string) string {
	if version == "" {
		return ""
	}
	return Tag(version)
}

func digest(text string, length int) string {
	sum := sha256.Sum256([]byte(text))
	return base64.RawURLEncoding.EncodeToString(sum[:])[:length]
}
