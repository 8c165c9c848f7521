package provision

import (
	"strings"
	"testing"

	"muster/agent/control"
)

func TestCheckName(t *testing.T) {
	running := FleetOf(control.Status{Boards: []control.BoardSeen{{Name: "Left", Alive: true}, {Name: "off"},
		{Name: "retired", Left: true}, {Name: "twin"}, {Name: "twin", Alive: true}}}, nil)
	for _, c := range []struct {
		fleet            Fleet
		name             CardName
		cards            []string // nil: the fleet is not new
		warning, refusal string
	}{
		{fleet: running, name: CardName{Wanted: "new"}},
		{fleet: running, name: CardName{Wanted: "left"}, refusal: "already has"},
		{fleet: running, name: CardName{"twin", "twin"}, refusal: "already has"},
		{fleet: running, name: CardName{Wanted: "off"}, refusal: "is offline"},
		{fleet: running, name: CardName{"off", "other"}, refusal: "is offline"},
		{fleet: running, name: CardName{"off", "off"}},
		{fleet: running, name: CardName{Wanted: "retired"}},
		{name: CardName{Wanted: "left"}, warning: "No board responds"},
		{name: CardName{Wanted: "left"}, cards: []string{"right"}},
		{name: CardName{Wanted: "left"}, cards: []string{"left"}, refusal: "already prepared"},
		{name: CardName{"left", "left"}, cards: []string{"left"}},
		{name: CardName{Wanted: "left-{id}"}, cards: []string{"left-{id}"}},
		{name: CardName{Before: "left"}},
	} {
		warning, err := c.fleet.checkName(c.name, c.cards, c.cards != nil)
		refusal := ""
		if err != nil {
			refusal = err.Error()
		}
		says := func(got, want string) bool { return strings.Contains(got, want) && (got == "") == (want == "") }
		if !says(warning, c.warning) || !says(refusal, c.refusal) {
			t.Errorf("%+v after %v: %q, %v", c.name, c.cards, warning, err)
		}
	}
}
