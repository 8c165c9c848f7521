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
		fleet         Fleet
		name, warning string
		refused       bool
	}{
		{fleet: running, name: "new"},
		{fleet: running, name: "left", refused: true},
		{fleet: running, name: "twin", refused: true},
		{fleet: running, name: "off", warning: "is offline"},
		{fleet: running, name: "retired"},
		{name: "left", warning: "No board responds"},
		{name: "left-{id}"},
		{name: ""},
	} {
		warning, err := c.fleet.CheckName(c.name)
		if (err != nil) != c.refused || !strings.Contains(warning, c.warning) || (warning == "") != (c.warning == "") {
			t.Errorf("%q: %q, %v", c.name, warning, err)
		}
	}
}
