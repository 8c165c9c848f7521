package sim

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/bootstrap"
)

// Cards that boards may have. A worn one is slow only under load.
var (
	fast    = card{idle: 5, busy: 10}
	middle  = card{idle: 90, busy: 160}
	tired   = card{idle: 10, busy: 250}
	worn    = card{idle: 10, busy: 900}
	failing = card{idle: 5, busy: 10, errors: 1}
)

// allSeemFast is a fleet in which a seat moves from one worn card to the next.
var allSeemFast = []card{worn, fast, fast, worn, worn}

// TestSeatsComeToRestOverDays lets fleets live for eight days with disks whose measures differ from day to day. Seats
// move to far faster disks, one after the other and a day apart, and none ever moves back.
func TestSeatsComeToRestOverDays(t *testing.T) {
	for _, tt := range []struct {
		name  string
		cards []card // of the three voters first
		lose  []card // whose boards lose their seats
	}{
		{"one voter is far slower, two are about equal", []card{worn, middle, fast, fast, middle}, []card{worn}},
		{"two voters are equally bad", []card{worn, worn, fast, fast, fast}, []card{worn, worn}},
		{"two voters are slow in turns", []card{tired, tired, fast, fast, fast}, []card{tired, tired}},
		{"two voters are far slower", []card{worn, fast, tired, fast, fast}, []card{worn, tired}},
		{"one disk has errors, and one is far slower", []card{failing, worn, fast, fast, fast},
			[]card{worn, failing}},
		{"the same with only one good standby", []card{failing, worn, fast, fast, failing}, []card{failing}},
		{"all disks have errors", []card{failing, failing, failing, failing, failing}, nil},
		{"all are about equal", []card{middle, middle, middle, middle, middle}, nil},
		{"the standbys only seem to be faster", allSeemFast, []card{worn, worn}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(6) {
				d := playDays(seed, tt.cards, 8, plant{})
				if why, lost := d.restless(), d.gaveUp(); why != "" || !slices.Equal(lost, tt.lose) {
					t.Errorf("seed %d: %s\nboards with cards %v lost their seats, want %v: %v\n%s", seed, why, lost,
						tt.lose, d.changes, strings.Join(last(d.result.Log, 60), "\n"))
				}
			}
		})
	}
}

// TestRestlessSeatsAreFound plants what would let seats move too soon, at the wrong moment, or back.
func TestRestlessSeatsAreFound(t *testing.T) {
	for _, tt := range []struct {
		name  string
		finds string
		plant
	}{
		{"a disk is far faster for some hours", "disks have to differ for a day",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Outdone.Since = s.Outdone.Since.Add(-day)
				return bootstrap.Decide(s)
			}}},
		{"a board forgets how slow its disk was in use", "gets one back that it lost", plant{unworn: true}},
		{"a voter that restarts counts as gone", "gets one back that it lost",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Silent = maps.Clone(s.Silent)
				for id := range s.Silent {
					s.Silent[id] = s.Now.Add(-time.Minute)
				}
				return bootstrap.Decide(s)
			}}},
		{"a voter that restarts counts as there", "while voter",
			plant{decide: func(s bootstrap.State) bootstrap.Action {
				s.Etcd.Progress = slices.Clone(s.Etcd.Progress)
				for i := range s.Etcd.Progress {
					s.Etcd.Progress[i].Active = true
				}
				return bootstrap.Decide(s)
			}}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			for seed := range uint64(100) {
				if why := playDays(seed, allSeemFast, 8, tt.plant).restless(); strings.Contains(why, tt.finds) {
					t.Logf("seed %d: %s", seed, why)
					return
				}
			}
			t.Error("not found in 100 seeds")
		})
	}
}
