package remote

import (
	"testing"

	"muster/agent/control"
)

func TestNamed_PicksOneBoardOrNone(t *testing.T) {
	boards := []control.Whereabouts{
		{ID: "aaaa11", Name: "lab-1", Address: "10.0.0.1", Alive: true},
		{ID: "bbbb22", Name: "lab-2", Address: "10.0.0.2", Alive: true},
		{ID: "bbbb22", Name: "lab-2", Address: "10.0.0.3", Alive: true},
		{ID: "cccc33", Name: "pi-cccc", Address: "10.0.0.4", Alive: true},
		{ID: "dddd44", Name: "pi-dddd", Address: "10.0.0.4"},
	}
	for _, c := range []struct {
		host   string
		direct bool
		want   int // -1: refused
	}{
		{"LAB-1.local", false, 0},
		{"cccc33", false, 3},
		{"pi-dddd", true, 4}, // a name server has sent the laptop to another board
		{"10.0.0.3", false, 2},
		{"10.0.0.4", false, 3},
		{"127.0.0.1", true, 0},
		{"tunnel.example", true, 0},
		{"lab-2", true, -1},
		{"bbbb22", false, -1},
		{"pi", true, -1},
		{"lab-9", false, -1},
		{"10.0.0.9", false, -1},
	} {
		got, err := named(c.host, boards, c.direct)
		if (err != nil) != (c.want < 0) || err == nil && got != boards[c.want] {
			t.Errorf("%+v: %+v, %v", c, got, err)
		}
	}
}
