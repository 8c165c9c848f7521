package output

import (
	"slices"
	"strings"
	"testing"
)

func TestWrap(t *testing.T) {
	for line, want := range map[string][]string{
		"   0.9s  short":                        {"   0.9s  short"},
		"   0.9s  found after a while":          {"   0.9s  found after a", "         while"},
		"   0.9s  " + strings.Repeat("x", 30):   {"   0.9s  " + strings.Repeat("x", 30)},
		"   0.9s  größer als größer als größer": {"   0.9s  größer als", "         größer als", "         größer"},
	} {
		if got := Wrap(line, 22, "         "); !slices.Equal(got, want) {
			t.Errorf("%q:\ngot  %q\nwant %q", line, got, want)
		}
	}
}
