package control

import "testing"

func TestTheLaterAccessChoiceWins(t *testing.T) {
	var never AccessChoice
	off := never.Next(true)
	for name, c := range map[string]struct{ loses, wins AccessChoice }{
		"off":             {never, off},
		"on again":        {off, off.Next(false)},
		"off again":       {off.Next(false), off.Next(false).Next(true)},
		"both at once":    {off, never.Next(false)},
		"the same, twice": {off, off},
	} {
		if a, b := c.loses.Merge(c.wins), c.wins.Merge(c.loses); a != c.wins || b != c.wins {
			t.Errorf("%s: %+v and %+v, want %+v", name, a, b, c.wins)
		}
	}
}
