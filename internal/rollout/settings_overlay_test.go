package rollout

import (
	"strconv"
	"strings"
	"testing"
)

// The file is another one at each step, so a base tells at which step the overlay was made.
func TestGoingBackRestoresTheOverlay(t *testing.T) {
	for steps, want := range map[string]string{
		"apply apply":                      "2",
		"apply open fail":                  "1",
		"apply apply back":                 "1",
		"apply apply back back":            "2",
		"apply apply back back back":       "1",
		"apply open fail apply back":       "1",
		"apply apply back open fail":       "1",
		"apply missed-apply back":          "1",
		"apply open missed-fail open fail": "1",
		"missed-apply apply back":          "3",
	} {
		var r Record
		for i, step := range strings.Fields(steps) {
			step, missed := strings.CutPrefix(step, "missed-")
			j := r.Journal
			r.Journal = map[string]Journal{
				"open":  j.WithEdition("a: 1\n"),
				"apply": j.WithEdition("a: 1\n").WithVerdict(Done),
				"fail":  j.WithVerdict(Failed),
				"back":  j.WithEdition("a: 1\n" + BackKey + ": " + j.Previous().Change().ID + "\n").WithVerdict(Done),
			}[step]
			if !missed {
				r = r.WithApplied(r.OverlayOf(r.Journal.Desired(), strconv.Itoa(i+1)))
			}
		}
		if r.Applied.Base != want || r.Behind() {
			t.Errorf("%s: %+v, want the base %s", steps, r.Applied, want)
		}
	}
}
