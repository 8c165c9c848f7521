package packetloss

import (
	"strings"
	"testing"
	"time"
)

func TestLoss(t *testing.T) {
	r := strings.Repeat
	for name, c := range map[string]struct {
		echoes string // . in time, L late, x lost
		want   int    // -1: unknown
	}{
		"sound":               {r(".", 100), 0},
		"one lost":            {"x" + r(".", 99), 1},
		"lossy":               {r("..x.....xx..........", 5), 15},
		"nearly all lost":     {r("xxxxxxxxx.", 10), 90},
		"lossy, and a stall":  {r("LxLLL", 2) + r(".x...", 18), 20},
		"busy":                {r("L", 100), 0},
		"a queue overflows":   {r("LxL..", 20), -1},
		"off, or too old":     {r("x", 100), -1},
		"dies":                {r(".", 60) + r("x", 40), -1},
		"restarts":            {r(".", 30) + r("x", 40) + r(".", 30), -1},
		"stalls four times":   {r(r("x", 10)+r(".", 15), 4), -1},
		"the count was ended": {"", -1},
	} {
		var train Train
		for _, e := range c.echoes {
			train = append(train, map[rune]time.Duration{'.': time.Millisecond, 'L': 2 * Late}[e])
		}
		if got, known := train.Loss(); known != (c.want >= 0) || known && got != c.want {
			t.Errorf("%s: %d, %v; want %d", name, got, known, c.want)
		}
	}
}

func TestNext(t *testing.T) {
	for name, c := range map[string]struct {
		from     Rating
		percents []int
		want     Rating
	}{
		"the first count":       {Unknown, []int{15, 28}, Suspect},
		"the second count":      {Suspect, []int{15, 28}, Lossy},
		"a passing fault":       {Suspect, []int{15, 5}, Unknown},
		"another board's link":  {Suspect, []int{28, 0}, Sound},
		"one path":              {Suspect, []int{28}, Unknown},
		"a lucky count":         {Lossy, []int{5, 15}, Lossy},
		"mended":                {Lossy, []int{2}, Unknown},
		"alone":                 {Lossy, nil, Unknown},
		"nearly sound":          {Unknown, []int{1}, Unknown},
		"sound, and one lost":   {Sound, []int{1}, Sound},
		"sound, and then lossy": {Sound, []int{15, 15}, Suspect},
	} {
		if got := c.from.Next(c.percents); got != c.want {
			t.Errorf("%s: %d, want %d", name, got, c.want)
		}
	}
}
