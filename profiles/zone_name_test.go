package profiles

import (
	"strings"
	"testing"
)

func TestZoneNames(t *testing.T) {
	for name, want := range map[string]bool{"a": true, "1_b-c": true, strings.Repeat("ü", 32): true,
		"": false, "-a": false, "_a": false, "a b": false, "a\n": false, strings.Repeat("a", 33): false} {
		if isZoneName(name) != want {
			t.Errorf("%q: want %t", name, want)
		}
	}
}
