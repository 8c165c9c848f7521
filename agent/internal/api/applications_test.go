package api

import (
	"slices"
	"testing"

	"muster/agent/control"
)

// Access control stays off, and an order to revoke has not succeeded, while one of these boards is on.
func TestBoardsThatAreBehind(t *testing.T) {
	board := func(name string, refused *int) control.Report { return control.Report{Name: name, Refused: refused} }
	b := []string{"b"}
	for name, c := range map[string]struct {
		said    control.Reports
		refused int
		want    []string
	}{
		"all know":      {control.Reports{Boards: []control.Report{board("a", new(2)), board("b", new(3))}}, 2, nil},
		"one is silent": {control.Reports{Boards: []control.Report{board("a", new(0))}, Silent: b}, 0, b},
		"one is older":  {control.Reports{Boards: []control.Report{board("a", new(0)), board("b", nil)}}, 0, b},
		"one is late":   {control.Reports{Boards: []control.Report{board("a", new(2)), board("b", new(1))}}, 2, b},
		"one is off":    {control.Reports{Boards: []control.Report{board("a", new(0))}, Gone: b}, 0, nil},
	} {
		if got := unconfirmed(c.said, c.refused); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
