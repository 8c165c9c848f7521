package doctor

import (
	"strings"
	"testing"

	"muster/internal/problem"
	"muster/internal/wording"
)

// TestQuotesNameTheirBoard: pi-1 asks, so "this board" must mean no other, on its console or on a laptop.
func TestQuotesNameTheirBoard(t *testing.T) {
	warn := func(id, text string, on ...int) func(*world) {
		return func(w *world) {
			for _, i := range on {
				w.report(i).Warnings = append(w.report(i).Warnings, warning(id, text))
			}
		}
	}
	blocked := func(why string, on ...int) func(*world) {
		return func(w *world) {
			for _, i := range on {
				w.needs(i, "clone")
				w.report(i).Why, w.report(i).Hint = why, "run `agent yield` on this board"
			}
		}
	}
	const unable = "this board cannot take part; check this board"
	for name, c := range map[string]struct {
		plant      func(*world)
		text, step string
	}{
		"another board":   {warn("disk/slow", unable, 5), "pi-5 cannot take part", "check pi-5"},
		"the asking one":  {warn("disk/slow", unable, 1), "pi-1 cannot take part", "check this board"},
		"a possessive":    {warn("disk/slow", "this board's disk is slow; replace it", 5), "pi-5's disk is slow", "replace it"},
		"within the text": {warn("disk/slow", "the fan of this board is off; replace it", 5), "the fan of pi-5 is off", "replace it"},
		"a longer name":   {warn("disk/slow", "pi-50 is silent; wait", 5), "pi-5: pi-50 is silent", "wait"},
		"several boards":  {warn("disk/slow", unable, 1, 5), "pi-1 and pi-5: the board cannot take part", "check the board"},
		"a rollout":       {warn(problem.RolloutUnable.ID, unable, 5), "pi-5 cannot take part", "check pi-5"},
		"a blocked board": {blocked("this board has a copied disk", 5), "pi-5 has a copied disk", "run `agent yield` on pi-5"},
		"two of them": {blocked("this board has a copied disk", 4, 5), "pi-4 and pi-5 have a problem: the board has a copied disk",
			"run `agent yield` on the board"},
		"settings": {func(w *world) {
			w.report(5).Warnings = []problem.Problem{warning("profiles", "this board has `voters: 5`; change this board")}
		}, "pi-5 has `voters: 5`", "change pi-5"},
	} {
		t.Run(name, func(t *testing.T) {
			w := healthy(5)
			c.plant(w)
			problems := Diagnose(Observations{Reports: w.Reports}).Problems()
			if len(problems) != 1 {
				t.Fatalf("got %+v", problems)
			}
			x := problems[0]
			if step := strings.Join(x.Remedy.Steps.Lines(), "|"); x.Fault != c.text || step != c.step {
				t.Errorf("got %q and %q, want %q and %q", x.Fault, step, c.text, c.step)
			}
			if got := (wording.Reader{Profile: "lab.yaml"}).Hearing(x.Speaker).Fact(x.Fault); got != c.text {
				t.Errorf("a laptop shows %q, want %q", got, c.text)
			}
		})
	}
}
