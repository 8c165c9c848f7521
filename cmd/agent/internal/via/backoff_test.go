package via

import (
	"slices"
	"testing"
	"time"
)

func TestLoginsBackOff(t *testing.T) {
	type run struct {
		seconds time.Duration
		failure error
	}
	refused, silent, brief, steady := run{0, ErrConnect}, run{20, ErrConnect}, run{1, nil}, run{100, nil}
	for name, c := range map[string]struct {
		runs []run
		want []time.Duration // the second at which each later login begins
	}{
		"an offline host":          {slices.Repeat([]run{refused}, 5), []time.Duration{5, 15, 35, 66, 97}},
		"a host that goes offline": {[]run{brief, refused, refused, refused, refused}, []time.Duration{1, 6, 16, 36, 67}},
		"logins that do not last":  {slices.Repeat([]run{brief}, 5), []time.Duration{1, 6, 16, 36, 67}},
		"a silent link":            {[]run{steady, silent, silent, silent, silent}, []time.Duration{100, 120, 140, 160, 191}},
		"two outages":              {[]run{refused, refused, steady, refused, refused}, []time.Duration{5, 15, 115, 120, 130}},
		"a refused key":            {[]run{brief, {1, ErrLogin}, refused}, []time.Duration{1, 302, 333}},
	} {
		var zero, now time.Time
		var pause time.Duration
		var got []time.Duration
		for _, r := range c.runs {
			a := attempt{now, now.Add(r.seconds * time.Second), r.failure}
			if now, pause = a.next(pause); now.Before(a.ended) {
				now = a.ended
			}
			got = append(got, now.Sub(zero)/time.Second)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: logins at %d, want %d", name, got, c.want)
		}
	}
}
