package bootstrap

import (
	"bytes"
	"encoding/json"
	"reflect"
	"slices"
	"testing"
	"time"
)

// repeated holds one situation for some seconds.
func repeated(seconds int, e edit) []edit { return slices.Repeat([]edit{e}, seconds) }

// A board restarts, and reads in the leader's gossip metadata that its own member is missing. No peer's metadata can
// ever say that it is back.
func TestABoardDoesNotForetellItsOwnReplacement(t *testing.T) {
	own := memberID("a")
	base := voter()
	base.Want.ReplaceAfter = 10 * time.Minute
	for _, silent := range []bool{true, false} {
		restarting := unled(func(s *State) {
			s.Peers = slices.Clone(s.Peers)
			s.peer("c").Missed = Missed{Member: own, Silent: silent}
			s.Etcd.Quorum = QuorumLost
		})
		for name, back := range map[string]edit{
			"as a follower":                      unled(same),
			"as a leader without raft's reports": func(s *State) { s.Etcd.Progress = nil },
			"beside metadata that lags":          func(s *State) { restarting(s); s.Etcd.Quorum = QuorumHeld },
		} {
			s := then(base, restarting, back)
			if next := Forecast(s).Next; len(next) > 0 || len(s.Heard) > 0 {
				t.Errorf("%s, silent %t: next %v, heard %v", name, silent, next, s.Heard)
			}
		}
		if s := then(base, restarting); silent && len(Forecast(s).Next) != 1 {
			t.Errorf("while it has no leader, the report stands: %v", s.Heard)
		}
	}
}

// A voter may return to raft without its gossip metadata saying so. The next leader must not continue the old count.
func TestARetractedAbsenceCostsNoSeat(t *testing.T) {
	b := memberID("b")
	base := voter()
	base.Want.ReplaceAfter = 10 * time.Minute
	sick := func(s *State) { silence(s); s.peer("b").Alive, s.peer("b").Healthy = true, false }
	silent := unled(func(s *State) { sick(s); s.peer("c").Missed = Missed{b, 20, true} })
	copying := unled(func(s *State) { sick(s); s.peer("b").CatchUp = CatchUp{Stage: StageReceiving} })
	noQuorum := unled(func(s *State) { silence(s); s.Cluster.AsOf = t0 })
	for _, tt := range []struct {
		name     string
		edits    [][]edit
		replaced bool
	}{
		{"unseen, and raft hears it again", [][]edit{{unled(says(b, 10))}, repeated(40, unled(silence)), {silence}},
			false},
		{"silent, and raft hears it again", [][]edit{{silent}, repeated(40, unled(sick)), {sick}}, false},
		{"silent, and it has received data since", [][]edit{{silent, copying, sick}}, false},
		{"a short election", [][]edit{{unled(says(b, 10))}, repeated(10, unled(silence)), {silence}}, true},
		{"no leader could report it", [][]edit{{unled(says(b, 10))}, repeated(100, noQuorum), {silence}}, true},
		{"it is still reported", [][]edit{repeated(40, silent), {sick}}, true},
	} {
		s := then(base, slices.Concat(tt.edits...)...)
		if a := Decide(s); (a.Do == Remove) != tt.replaced {
			t.Errorf("%s: %s, because %s", tt.name, a.Do, a.Why)
		}
	}
}

// A report of a new absence must not keep the other time of an earlier one alive.
func TestANewAbsenceEndsTheOldOne(t *testing.T) {
	b := memberID("b")
	silent := unled(func(s *State) { silence(s); s.peer("c").Missed = Missed{b, 19, true} })
	if a := then(voter(), silent, unled(says(b, 0))).Heard[b]; !a.Silent.IsZero() || !a.Unseen.Equal(at(1)) {
		t.Errorf("unseen anew: %+v", a)
	}
	if a := then(voter(), silent, unled(says(b, 10))).Heard[b]; a.Silent.IsZero() {
		t.Errorf("unseen for the later part of its silence: %+v", a)
	}
}

// TestNoTimerOutlivesItsEvidence sets every time in State, and folds an hour in which all is well. A new timer must
// either end by itself or be listed here.
func TestNoTimerOutlivesItsEvidence(t *testing.T) {
	// These date an event, or a condition that holds in a healthy fleet.
	dates := []string{"Here", "Settled", "Parted", "Since", "Proposed", "Asks", "Handed", "SteppedDown", "Restarted", "Tried", "Peak",
		"Reversion"}
	for name, view := range map[string]edit{"leader": same, "follower": unled(same)} {
		s := voter()
		view(&s)
		timers := reflect.ValueOf(&s).Elem()
		for i := 2; i < timers.NumField(); i++ { // the first two are the Observation and a cache
			if timers.Type().Field(i).Name != "Upkeep" { // it also schedules maintenance; see the tests of space
				setTimes(timers.Field(i), t0)
			}
		}
		for _, passed := range []time.Duration{time.Second, time.Hour} {
			o := s.Observation
			o.Now, o.Cluster.AsOf = t0.Add(passed), t0.Add(passed)
			s = Fold(s, o)
		}
		for i := 2; i < timers.NumField(); i++ {
			field := timers.Type().Field(i).Name
			text, err := json.Marshal(timers.Field(i).Interface())
			if err != nil {
				t.Fatal(err)
			}
			if bytes.Contains(text, []byte(t0.Format(time.RFC3339))) && !slices.Contains(dates, field) {
				t.Errorf("%s: %s still holds %s", name, field, text)
			}
		}
	}
}

// setTimes sets every time in v. A map gets an entry for each voter.
func setTimes(v reflect.Value, to time.Time) {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(to))
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			setTimes(field, to)
		}
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		setTimes(v.Index(0), to)
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for _, board := range []string{"a", "b", "c"} {
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			if key.Kind() == reflect.String {
				key.SetString(memberID(board))
			}
			setTimes(value, to)
			v.SetMapIndex(key, value)
		}
	}
}
