package hardware

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"muster/bootstrap"
)

// Kinds of fingerprints, strongest first.
const (
	KindLabel     = "label"      // given by --identity
	KindSerial    = "serial"     // serial number in the device tree
	KindMAC       = "mac"        // address of a network interface
	KindMachineID = "machine-id" // /etc/machine-id; weak, because images get cloned
)

// Weight says how much a fingerprint proves. A stored board.json may have none.
type Weight string

// A strong fingerprint belongs to one machine for ever. A weak one may be another
// after the next boot, or the same on two machines, so a difference proves nothing.
const (
	Strong Weight = "strong"
	Weak   Weight = "weak"
)

// Fingerprint is one thing by which this hardware can be told from another.
type Fingerprint struct {
	Kind   string `json:"kind"`
	Value  string `json:"value"` // first 32 hex digits of the SHA-256 of the raw value, never the raw value
	Weight Weight `json:"weight,omitempty"`
}

// Machine is the sum of the fingerprints, strongest first.
type Machine struct {
	Fingerprints []Fingerprint `json:"fingerprints"`
}

// Labelled is hardware that is what --identity says, for labs and containers.
func Labelled(identity string) Machine {
	return Machine{Fingerprints: []Fingerprint{fingerprint(KindLabel, identity, Strong)}}
}

func fingerprint(kind, raw string, weight Weight) Fingerprint {
	return Fingerprint{Kind: kind, Value: digest("muster fingerprint", kind, raw)[:32], Weight: weight}
}

func digest(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return hex.EncodeToString(sum[:])
}

// BoardID gives 16 hex digits made from the strongest fingerprint; "" if there is none.
func (h Machine) BoardID() string {
	if len(h.Fingerprints) == 0 {
		return ""
	}
	f := h.Fingerprints[0]
	return digest("muster board", f.Kind, f.Value)[:16]
}

// Matches compares this hardware with what was kept.
//
// One strong fingerprint that still matches is enough: a new network interface makes no
// new board. Strong ones of one kind that all differ mean another machine. Where
// only the kept side has strong ones the answer is MatchUnknown at best: this may be
// the board, and its USB network interface comes late, or a cloned image elsewhere.
//
// Where nothing strong was kept, an equal weak fingerprint means the same machine.
// If others differ, or this machine has something strong, it is MatchLikely: boot
// loaders draw a new network address at each boot, and images get cloned.
//
// A label in place of the hardware's fingerprints makes another machine, because that is how an owner tells two boards
// with the same serial number apart. The opposite stays unknown: the agent may just have been started without its label.
func (h Machine) Matches(old []Fingerprint) bootstrap.Match {
	isLabel := func(f Fingerprint) bool { return f.Kind == KindLabel }
	if len(old) > 0 && slices.ContainsFunc(h.Fingerprints, isLabel) && !slices.ContainsFunc(old, isLabel) {
		return bootstrap.MatchOther
	}
	strongNow, weakNow := split(h.Fingerprints)
	strongOld, weakOld := split(h.weigh(old))
	if match := compare(strongNow, strongOld); match != bootstrap.MatchUnknown {
		return match
	}
	if len(strongNow) > 0 && len(strongOld) > 0 {
		return bootstrap.MatchUnknown
	}
	match := compare(weakNow, weakOld)
	switch {
	case match != bootstrap.MatchSame:
		return match
	case len(strongOld) > 0:
		return bootstrap.MatchUnknown
	case len(strongNow) > 0 || differs(weakNow, weakOld):
		return bootstrap.MatchLikely
	}
	return bootstrap.MatchSame
}

// Outgrows reports whether this hardware has something better to make a board ID of
// than what was kept of it. A board made from the same image may have made the same
// ID of the machine-id, before the network interface came.
func (h Machine) Outgrows(old []Fingerprint) bool {
	match := h.Matches(old)
	alike := match == bootstrap.MatchSame || match == bootstrap.MatchLikely
	return alike && proof(h.Fingerprints) > proof(h.weigh(old))
}

// Keep returns what is to be kept of a board that is on this hardware: the strong
// fingerprints that were known, and all present ones. Weak ones of before are dropped,
// or a board that draws an address at each boot would collect them.
func (h Machine) Keep(old []Fingerprint) []Fingerprint {
	var kept []Fingerprint
	for _, f := range h.weigh(old) {
		if f.Weight == Strong && !slices.ContainsFunc(h.Fingerprints, f.equals) {
			kept = append(kept, f)
		}
	}
	return append(kept, h.Fingerprints...)
}

// weigh gives a weight to fingerprints that were kept without one. What a network
// address was worth is not known then. It counts as weak only on a machine whose own
// addresses are all weak, because that is most likely the machine it was kept on.
func (h Machine) weigh(old []Fingerprint) []Fingerprint {
	mac := Strong
	if i := slices.IndexFunc(h.Fingerprints, func(f Fingerprint) bool { return f.Kind == KindMAC }); i >= 0 {
		mac = h.Fingerprints[i].Weight
	}
	out := slices.Clone(old)
	for i := range out {
		switch {
		case out[i].Weight != "":
		case out[i].Kind == KindMAC:
			out[i].Weight = mac
		case out[i].Kind == KindMachineID:
			out[i].Weight = Weak
		default:
			out[i].Weight = Strong
		}
	}
	return out
}

// proof ranks what a board ID can be made of: 0 nothing, 1 the machine-id, 2 a weak
// network address, 3 something strong.
func proof(all []Fingerprint) int {
	most := 0
	for _, f := range all {
		switch {
		case f.Weight == Strong:
			most = 3
		case f.Kind == KindMAC:
			most = max(most, 2)
		default:
			most = max(most, 1)
		}
	}
	return most
}

func (f Fingerprint) equals(g Fingerprint) bool { return f.Kind == g.Kind && f.Value == g.Value }

func split(all []Fingerprint) (strong, weak []Fingerprint) {
	for _, f := range all {
		switch f.Kind {
		case KindLabel, KindSerial, KindMAC, KindMachineID:
		default:
			continue // of a newer version
		}
		if f.Weight == Strong {
			strong = append(strong, f)
		} else {
			weak = append(weak, f)
		}
	}
	return strong, weak
}

func compare(a, b []Fingerprint) bootstrap.Match {
	match := bootstrap.MatchUnknown
	for _, x := range a {
		for _, y := range b {
			if x.equals(y) {
				return bootstrap.MatchSame
			}
			if x.Kind == y.Kind {
				match = bootstrap.MatchOther
			}
		}
	}
	return match
}

// differs reports whether there is a kind of which both have some, and none in common.
func differs(a, b []Fingerprint) bool {
	for _, kind := range []string{KindMAC, KindMachineID} {
		of := func(f Fingerprint) bool { return f.Kind != kind }
		x, y := slices.DeleteFunc(slices.Clone(a), of), slices.DeleteFunc(slices.Clone(b), of)
		if compare(x, y) == bootstrap.MatchOther {
			return true
		}
	}
	return false
}

// usefulSerial cleans a serial number; "" if it is one that many boards share.
func usefulSerial(raw string) string {
	s := strings.TrimSpace(strings.Trim(raw, "\x00"))
	if len(s) < 4 || strings.Trim(s, s[:1]) == "" {
		return ""
	}
	switch strings.ToLower(s) {
	case "to be filled by o.e.m.", "default string", "system serial number", "not specified",
		"not applicable", "none", "unknown", "0123456789", "1234567890", "123456789", "0123456789abcdef":
		return ""
	}
	return s
}

// usefulMachineID cleans a machine-id (machine-id(5): 32 hex digits); "" if it is not valid.
func usefulMachineID(raw string) string {
	s := strings.ToLower(strings.TrimSpace(raw))
	if b, err := hex.DecodeString(s); err != nil || len(b) != 16 || strings.Trim(s, "0") == "" {
		return ""
	}
	return s
}
