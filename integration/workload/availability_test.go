package workload

import (
	"slices"
	"testing"
	"time"
)

func TestAvailability(t *testing.T) {
	at := func(ms int) time.Time { return time.Unix(1000, 0).Add(time.Duration(ms) * time.Millisecond) }
	for _, tt := range []struct {
		name          string
		acked         []int
		except        []Span
		seconds, dark int
	}{
		{"one in every second", []int{0, 1999, 2000, 3500}, nil, 4, 0},
		{"none", nil, nil, 4, 4},
		{"many in one second do not help the next", []int{1, 2, 3, 999, 2000}, nil, 4, 2},
		{"a cut is left out, to whole seconds", []int{0, 3000}, []Span{{at(1500), at(2100)}}, 2, 0},
		{"the time after a cut counts", []int{0}, []Span{{at(1000), at(2000)}}, 3, 2},
	} {
		var acked []time.Time
		for _, ms := range tt.acked {
			acked = append(acked, at(ms))
		}
		if got := availability(acked, Span{at(0), at(4500)}, tt.except); got.Seconds != tt.seconds ||
			len(got.Dark) != tt.dark {
			t.Errorf("%s: %d of %d seconds are dark, want %d of %d", tt.name, len(got.Dark), got.Seconds, tt.dark,
				tt.seconds)
		}
	}
}

func TestGaps(t *testing.T) {
	at := func(s int64) time.Time { return time.Unix(s, 0) }
	got := Availability{Dark: []time.Time{at(1), at(2), at(5)}}.Gaps()
	if want := []Span{{at(1), at(3)}, {at(5), at(6)}}; !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
}
