package rollout

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Step is what a board is doing in a rollout, as it tells the other boards.
type Step string

// The steps of a rollout. In StepChanging and all steps below it, the board holds the rollout lock.
const (
	StepNone      Step = ""
	StepPreparing Step = "preparing" // it is fetching a package, or waiting for root to begin a signed change
	StepWaiting   Step = "waiting"
	StepSkipped   Step = "aside"   // it cannot begin its change, and the others do not wait for it
	StepConfirm   Step = "confirm" // it is the last member with the old etcd, and waits for the operator
	StepChanging  Step = "changing"
	StepChecking  Step = "checking"
	StepBack      Step = "going-back"
	StepHalted    Step = "halted"
)

// Holds reports whether a board in this step holds the rollout lock.
func (s Step) Holds() bool {
	return s == StepChanging || s == StepChecking || s == StepBack || s == StepHalted
}

// Queued reports whether a board in this step is about to request the rollout lock.
func (s Step) Queued() bool { return s == StepPreparing || s == StepWaiting }

// Metadata is the part of a board's gossip metadata that concerns rollouts. It is the zero value for a board that does
// not publish that part.
type Metadata struct {
	Settings       string // the Tag of the fleet-wide settings that the board is using
	Journal        string // the result of Journal.Tag
	SignedRequests string // the result of Journal.SignedTag
	Step           Step
	Kind           Kind
	Claimed        bool // the board is changing without the lock, because etcd's database is full
	// Package is the tag of the version that the board is waiting for, is trying, or is running within its rollback
	// window.
	Package string
}

// The gossip metadata encodes a step or a kind as a letter: "a" for the first entry in these lists, "b" for the second,
// and so on. New values must therefore be added at the end.
func steps() []Step {
	return []Step{StepPreparing, StepWaiting, StepSkipped, StepConfirm, StepChanging, StepChecking, StepBack, StepHalted}
}
func kinds() []Kind { return []Kind{Settings, Package, Reboot} }

// String encodes m. The gossip metadata has little room, so empty fields at the end are left out.
func (m Metadata) String() string {
	step, claimed := letter(steps(), m.Step)+letter(kinds(), m.Kind), ""
	if m.Step == StepNone {
		step = ""
	}
	if m.Claimed {
		claimed = "c"
	}
	fields := []string{m.Settings, m.Journal, m.SignedRequests, step, claimed, m.Package}
	return strings.TrimRight(strings.Join(fields, "."), ".")
}

// ParseMetadata decodes the result of [Metadata.String]. A step that only a newer version has is assumed to hold the
// lock.
func ParseMetadata(text string) Metadata {
	var fields [6]string
	for i := range fields {
		fields[i], text, _ = strings.Cut(text, ".")
	}
	m := Metadata{Settings: fields[0], Journal: fields[1], SignedRequests: fields[2], Claimed: fields[4] != "",
		Package: fields[5]}
	if step := fields[3] + "?"; len(step) >= 2 { // the letter is missing if the sender could not encode the kind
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

// Tag returns a 24-bit digest of a text, which is short enough for the gossip metadata.
func Tag(text string) string { return digest(text, 4) }

// VersionTag is like Tag, but returns "" for an empty version.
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
