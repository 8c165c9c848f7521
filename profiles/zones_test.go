package profiles_test

import (
	"strings"
	"testing"

	"muster/profiles"
)

func TestZoneIndex(t *testing.T) {
	p := parse(t, head+"zones:\n  Right: [b-*, A-9, 8F3A]\n  left: a-*, *-1\n  büro:\n    - pi\n")
	for _, c := range []struct {
		host, id string
		want     int
	}{{"PI", "1", 1}, {"a-2", "1", 2}, {"b-2", "1", 3}, {"a-9", "1", 3}, {"a-2", "8f3a", 3}, {"b-1", "1", 2}, {"c", "1", 0}} {
		if got := p.ZoneIndex(c.host, c.id); got != c.want {
			t.Errorf("%+v: zone %d", c, got)
		}
	}
}

func TestZonesRollOutAndBack(t *testing.T) {
	none, zoned := parse(t, head), parse(t, head+"zones: {null: [b, a], 1: ['*'], secret: []}\n")
	for from, to := range map[*profiles.Profile]*profiles.Profile{none: zoned, zoned: none} {
		if got, err := from.Overlaid(from.Ruling(to.Settings(), from.Settings())); err != nil || !got.Equal(to) {
			t.Errorf("to %v: %v, %v", to.Zones, got, err)
		}
		if got := parse(t, string(to.Portable())); !got.Equal(to) {
			t.Errorf("%v became %v", to.Zones, got.Zones)
		}
	}
	for text, want := range map[string]*profiles.Profile{"": none, "{}": none, "[]": none,
		"{secret: [], 1: ['*'], NULL: [A, b, a]}": zoned} {
		if got := parse(t, head+"zones: "+text); !got.Equal(want) || got.Preferences() != want.Preferences() {
			t.Errorf("%q: %v", text, got.Zones)
		}
	}
	other := parse(t, head+"zones: {null: [b], 1: ['*'], secret: [a]}\n")
	if none.Preferences() != "" || zoned.Preferences() == other.Preferences() {
		t.Errorf("digests %q, %q and %q", none.Preferences(), zoned.Preferences(), other.Preferences())
	}
}

func TestBadZones(t *testing.T) {
	for text, want := range map[string]string{
		"[left, right]":      "is a list, not a section",
		"left":               "is a single value",
		"{living room: [a]}": "is not a valid zone name",
		`{"a\e[0m": [a]}`:    "is not a valid zone name",
		"{[a]: [a]}":         "is not a valid zone name",
		"{a: [x], A: [y]}":   "is set twice",
		"{a: [x], b: [X]}":   `"X" is already in zone "a"`,
		"{a: [x/y]}":         "is not a valid board name",
		"{a: {b: [x]}}":      "not a list",
	} {
		_, err := profiles.Parse("p.yaml", []byte(head+"zones: "+text))
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%s: %v", text, err)
		}
	}
}
