package hardware

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/bootstrap"
)

var boardID = regexp.MustCompile(`^[0-9a-f]{16}$`)

const (
	unknown = bootstrap.MatchUnknown
	same    = bootstrap.MatchSame
	other   = bootstrap.MatchOther
	likely  = bootstrap.MatchLikely
)

func TestMatches(t *testing.T) {
	strong := func(kind, raw string) Fingerprint { return fingerprint(kind, raw, Strong) }
	weak := func(kind, raw string) Fingerprint { return fingerprint(kind, raw, Weak) }
	before := func(f Fingerprint) Fingerprint { f.Weight = ""; return f }
	serial, serial2 := strong(KindSerial, "s1"), strong(KindSerial, "s2")
	mac1, mac2 := strong(KindMAC, "m1"), strong(KindMAC, "m2")
	drawn1, drawn2 := weak(KindMAC, "d1"), weak(KindMAC, "d2")
	id, id2 := weak(KindMachineID, "i1"), weak(KindMachineID, "i2")
	label, label2 := strong(KindLabel, "l1"), strong(KindLabel, "l2")
	type prints = []Fingerprint
	for name, c := range map[string]struct {
		now, old prints
		want     bootstrap.Match
		outgrown bool
	}{
		"the same": {now: prints{serial, mac1, id}, old: prints{serial, mac1, id},
			want: same},
		"new network interface": {now: prints{serial, mac2, id}, old: prints{serial, mac1, id},
			want: same},
		"serial readable for once": {now: prints{serial, mac1, id}, old: prints{mac1, id}, want: same},
		"card moved to another board": {now: prints{serial2, mac2, id}, old: prints{serial, mac1, id},
			want: other},
		"cloned image, machine-id kept":    {now: prints{mac2, id}, old: prints{mac1, id}, want: other},
		"machine-id only":                  {now: prints{id}, old: prints{id}, want: same},
		"machine-id only, another":         {now: prints{id2}, old: prints{id}, want: other},
		"network interface not there yet":  {now: prints{id}, old: prints{mac1, id}, want: unknown},
		"cloned image, interface not seen": {now: prints{id}, old: prints{serial, mac1, id}, want: unknown},
		"network interface there at last":  {now: prints{mac1, id}, old: prints{id}, want: likely, outgrown: true},
		"serial readable at last": {now: prints{serial, mac1, id}, old: prints{id}, want: likely,
			outgrown: true},
		"no interface seen, another image": {now: prints{id2}, old: prints{mac1, id}, want: other},
		"nothing stronger on one side":     {now: prints{mac1, id2}, old: prints{id}, want: other},
		"nothing in common to compare":     {now: prints{serial, id}, old: prints{mac1, id}, want: unknown},
		"nothing kept":                     {now: prints{serial}, want: unknown},
		"nothing read":                     {old: prints{serial, id}, want: unknown},
		"unknown kind": {now: prints{{Kind: "x", Value: "1"}}, old: prints{{Kind: "x", Value: "1"}},
			want: unknown},
		"same label":                        {now: prints{label}, old: prints{label}, want: same},
		"another label":                     {now: prints{label2}, old: prints{label}, want: other},
		"one of several interfaces is left": {now: prints{mac2}, old: prints{mac1, mac2}, want: same},
		"label given where hardware was":    {now: prints{label}, old: prints{serial, mac1, id}, want: other},
		"label given to weak hardware":      {now: prints{label}, old: prints{drawn1, id}, want: other},
		"label forgotten":                   {now: prints{serial, mac1, id}, old: prints{label}, want: unknown},
		"same value under different kind": {now: prints{strong(KindSerial, "1")}, old: prints{strong(KindMAC, "1")},
			want: unknown},

		"an address drawn at each boot": {now: prints{drawn2, id}, old: prints{drawn1, id},
			want: likely},
		"an address drawn at each boot, restart": {now: prints{drawn1, id}, old: prints{drawn1, id}, want: same},
		"a drawn address does not contradict": {now: prints{serial, drawn2, id}, old: prints{serial, drawn1, id},
			want: same},
		"a drawn address on another board": {now: prints{serial2, drawn1, id}, old: prints{serial, drawn1, id},
			want: other},
		"nothing in common but weak kinds": {now: prints{drawn2, id2}, old: prints{drawn1, id},
			want: other},
		"a container that gets a new machine-id": {now: prints{drawn1, id2}, old: prints{drawn1, id},
			want: likely},
		"weak address not there yet": {now: prints{id}, old: prints{drawn1, id}, want: same},
		"weak address there at last": {now: prints{drawn1, id}, old: prints{id}, want: same,
			outgrown: true},
		"a burnt-in address was replaced by a drawn one": {now: prints{drawn1, id}, old: prints{mac1, id},
			want: unknown},
		"moved to a board with a serial": {now: prints{serial, id}, old: prints{drawn1, id}, want: likely,
			outgrown: true},

		"kept without weights": {now: prints{mac1, id},
			old: prints{before(mac1), before(id)}, want: same},
		"kept without weights, moved": {now: prints{mac2, id},
			old: prints{before(mac1), before(id)}, want: other},
		"kept without weights, drawn at each boot": {now: prints{drawn2, id},
			old: prints{before(drawn1), before(id)}, want: likely},
		"kept without weights, another serial": {now: prints{serial2, drawn2, id},
			old: prints{before(serial), before(drawn1), before(id)}, want: other},
		"kept without weights, no interface seen": {now: prints{id}, old: prints{before(mac1), before(id)},
			want: unknown},
		"kept without weights, network interface at last": {now: prints{mac1, id}, old: prints{before(id)},
			want: likely, outgrown: true},
		"kept without weights, label of a laboratory": {now: prints{label}, old: prints{before(label)},
			want: same},
	} {
		t.Run(name, func(t *testing.T) {
			h := Machine{Fingerprints: c.now}
			if got := h.Matches(c.old); got != c.want {
				t.Errorf("got %v, want %v", got, c.want)
			}
			if got := h.Outgrows(c.old); got != c.outgrown {
				t.Errorf("outgrows what was kept: %v, want %v", got, c.outgrown)
			}
			if kept := h.Keep(c.old); (c.want == same || c.want == likely) && h.Matches(kept) != same {
				t.Errorf("kept %v, and it does not match itself", kept)
			}
		})
	}
}

// TestKeepDropsWhatIsDrawnAgain boots a board a hundred times, each time with another address.
func TestKeepDropsWhatIsDrawnAgain(t *testing.T) {
	mac, id := fingerprint(KindMAC, "burnt in", Strong), fingerprint(KindMachineID, "i", Weak)
	kept := []Fingerprint{mac, id}
	for i := range 100 {
		drawn := fingerprint(KindMAC, strings.Repeat("d", i+1), Weak)
		kept = Machine{Fingerprints: []Fingerprint{drawn, id}}.Keep(kept)
		if want := []Fingerprint{mac, drawn, id}; !slices.Equal(kept, want) {
			t.Fatalf("after %d boots %v is kept, want %v", i+1, kept, want)
		}
	}
}

func TestLabelled(t *testing.T) {
	a, b := Labelled("board-a"), Labelled("board-b")
	if a.BoardID() == b.BoardID() || !boardID.MatchString(a.BoardID()) || a.BoardID() != Labelled("board-a").BoardID() {
		t.Errorf("IDs %q, %q", a.BoardID(), b.BoardID())
	}
	if a.Matches(b.Fingerprints) != other {
		t.Error("two labels are taken for one board")
	}
}
