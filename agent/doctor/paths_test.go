package doctor

import (
	"slices"
	"testing"
)

func TestPortCountOmitsABoardThatLeft(t *testing.T) {
	w := healthy(4)
	w.report(4).State, w.report(4).Role = "leave", "none"
	all := Examine(w.Reports)
	if !slices.ContainsFunc(all, func(f Finding) bool { return f.Text == "3 boards reach each other's ports" }) {
		t.Errorf("%+v", all)
	}
}
