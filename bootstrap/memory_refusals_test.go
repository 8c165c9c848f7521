package bootstrap

import (
	"slices"
	"testing"
	"time"

	"muster/internal/problem"
)

func TestRefusalStreak(t *testing.T) {
	for _, tt := range []struct {
		name    string
		refused []int // seconds
		now     int
		want    bool
	}{
		{"none", nil, 0, false},
		{"one oversized request", []int{0}, 20, false},
		{"a person tries a few times", []int{0, 10, 20, 30}, 30, false},
		{"a burst", []int{0, 0, 0, 1, 1, 1, 2, 2}, 20, false},
		{"a client that retries", []int{0, 1, 2, 5, 10}, 10, true},
		{"a client that backs off", []int{0, 50, 100, 150, 200}, 259, true},
		{"the refusals have stopped", []int{0, 1, 2, 5, 10}, 70, false},
		{"one more after they stopped", []int{0, 1, 2, 5, 10, 70}, 70, false},
		{"an hourly oversized request", []int{0, 3600, 7200, 10800, 14400}, 14400, false},
	} {
		at := func(second int) time.Time { return time.Unix(int64(second), 0) }
		var r RefusalStreak
		for _, second := range tt.refused {
			r.Add(at(second))
		}
		if got := r.Persists(at(tt.now)); got != tt.want {
			t.Errorf("%s: %t, want %t", tt.name, got, tt.want)
		}
	}
}

func TestRefusalsAreBrokenAndShared(t *testing.T) {
	for limit, want := range map[Limits]string{LimitKeys: "limit/keys", LimitRevisions: "limit/revisions",
		LimitLeases: "limit/leases", LimitConnections: "limit/clients", LimitStreams: "limit/clients",
		LimitCalls: "limit/clients", LimitWatches: "limit/clients", LimitRequests: "limit/requests"} {
		s := networked()
		s.Etcd.Load.Refusing = limit
		s = after(Fold(State{}, s.Observation), shareAfter)
		if !slices.Equal(kinds(s), []string{want}) || s.Sharing.Shown != (SharedWarning{ID: want, Grade: problem.Broken}) {
			t.Errorf("%s: warns of %v, and shares %+v", want, kinds(s), s.Sharing.Shown)
		}
		if s.Etcd.Load.Refusing = 0; after(s, time.Second).Warns(want) {
			t.Errorf("%s outlasts the refusals", want)
		}
	}
}
