package doctor

import (
	"strings"
	"testing"

	"muster/internal/problem"
)

// TestQuotesNameTheirBoard: pi-1 asks, so the words and commands of any other board must follow its name.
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
				w.report(i).Why, w.report(i).Advice = why, problem.Hint("run `agent yield`").Advice()
			}
		}
	}
	const unable = "this board cannot take part; check the board"
	for name, c := range map[string]struct {
		plant      func(*world)
		text, step string
	}{
		"another board":  {warn("disk/slow", unable, 5), "pi-5: this board cannot take part", "check the board"},
		"the asking one": {warn("disk/slow", unable, 1), "pi-1: this board cannot take part", "check the board"},
		"several boards": {warn("disk/slow", unable, 1, 5), "pi-1 and pi-5: this board cannot take part", "check the board"},
		"a rollout":      {warn(problem.RolloutUnable.ID, unable, 5), "pi-5: this board cannot take part", "check the board"},
		"a blocked board": {blocked("this board has a copied disk", 5), "pi-5 has a problem: this board has a copied disk",
			"on pi-5: run `agent yield`"},
		"two of them": {blocked("this board has a copied disk", 4, 5),
			"pi-4 and pi-5 have a problem: this board has a copied disk", "on pi-4 and pi-5: run `agent yield`"},
		"settings": {func(w *world) {
			w.report(5).Warnings = []problem.Problem{warning("profiles", "this board has `voters: 5`; change it")}
		}, "pi-5: this board has `voters: 5`", "change it"},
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
		})
	}
}
