package bootstrap

import (
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

func TestAddressWarnings(t *testing.T) {
	seen := func(board, at string, ago time.Duration) Beacon {
		return Beacon{Board: board + board + board, Name: "pi", Address: at, Seen: t0.Add(-ago)}
	}
	for name, c := range map[string]struct {
		change func(*State)
		want   string // "": no warning
	}{
		"all well": {func(s *State) { s.Beacons = []Beacon{seen("bb", "10.0.0.2", 0), seen("cc", "10.0.0.3", 0)} }, ""},
		"two others at one address": {func(s *State) {
			s.Beacons = []Beacon{seen("bb", "10.0.0.2", 300*time.Millisecond), seen("cc", "10.0.0.2", 0)}
		}, "pi (bbbbbb) and pi (cccccc) use the same address, 10.0.0.2; connections to these boards will fail at random; give each " +
			"board a unique IP address"},
		"one that left it to another": {func(s *State) {
			s.Beacons = []Beacon{seen("bb", "10.0.0.2", time.Minute), seen("cc", "10.0.0.2", 0)}
		}, ""},
		"another one at this board's": {func(s *State) {
			s.Beacons = []Beacon{seen("bb", s.Self.Address, time.Minute)}
		}, "is also used by pi (bbbbbb)"},
		"one that was there before this board": {func(s *State) {
			s.Here, s.Beacons = t0.Add(-time.Minute), []Beacon{seen("bb", s.Self.Address, time.Minute)}
		}, ""},
		"its address is gone": {func(s *State) {
			s.Self.Lacks, s.Self.Remedy = "no link on eth0", problem.Steps{{Text: "check the cable"}}
		},
			"no longer has its address 10.0.0.1, where the other boards look for it: no link on eth0; check the cable"},
	} {
		t.Run(name, func(t *testing.T) {
			s := empty()
			s.Here = t0.Add(-time.Hour)
			c.change(&s)
			got := inWords(addressWarnings(s))
			if got != "" != (c.want != "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

// TestFoldTellsAClashFromALeaseThatWentOn: gossip shows a dead board alive for some seconds, and two boards at one
// address again and again.
func TestFoldTellsAClashFromALeaseThatWentOn(t *testing.T) {
	at := func(id string, alive bool) Peer {
		return Peer{ID: id, Name: "pi", Address: "10.0.0.2", Alive: alive}
	}
	s := empty()
	see := func(after time.Duration, b, c bool) string {
		o := s.Observation
		o.Now, o.Peers = t0.Add(after), []Peer{at("b", b), at("c", c)}
		s = Fold(s, o)
		return inWords(addressWarnings(s))
	}
	for _, step := range []struct {
		after time.Duration
		b, c  bool
		warns bool
	}{
		{0, true, false, false}, {time.Second, true, true, false}, {9 * time.Second, true, true, false},
		{10 * time.Second, false, true, false},
		{50 * time.Second, true, true, true}, {60 * time.Second, true, false, true},
		{50*time.Second + conflictTTL, true, false, false},
		{time.Hour, true, true, false},
	} {
		if got := see(step.after, step.b, step.c); got != "" != step.warns {
			t.Errorf("after %v: %q", step.after, got)
		}
	}
}

// TestFoldTellsAClashOfABoardThatNeverAnswers: the network delivers everything to the other board at its address.
func TestFoldTellsAClashOfABoardThatNeverAnswers(t *testing.T) {
	s := empty()
	for _, step := range []struct {
		after time.Duration
		warns bool
	}{{0, false}, {conflictAfter - time.Second, false}, {conflictAfter, true}} {
		o := s.Observation
		o.Now = t0.Add(step.after)
		o.Contested = []Beacon{{Board: "bbbbbbbb", Name: "pi", Address: s.Self.Address},
			{Board: s.Self.ID, Name: "pi", Address: s.Self.Address}}
		s = Fold(s, o)
		if got := inWords(addressWarnings(s)); strings.Contains(got, "is also used by pi (bbbbbb);") != step.warns {
			t.Errorf("after %v: %q", step.after, got)
		}
	}
}

func inWords(warnings []problem.Problem) string {
	var all []string
	for _, w := range warnings {
		all = append(all, w.Text())
	}
	return strings.Join(all, "\n")
}

// Two boards at one address cannot hear each other, so the silence of the other one proves nothing.
func TestASharedAddressIsNotVacated(t *testing.T) {
	for name, c := range map[string]struct {
		first, last time.Duration // how long ago gossip showed the other board at this address
		want        string
	}{
		"until it was declared dead": {lostAfter + 5*time.Second, lostAfter, memberID("b")},
		"a moment ago":               {time.Second, time.Second, memberID("a")},
		"again and again":            {2 * time.Minute, time.Minute, memberID("a")},
	} {
		t.Run(name, func(t *testing.T) {
			s := voter()
			takesPlaceOf(&s, "b")
			s.peer("b").Alive, s.peer("b").Since = false, t0.Add(-time.Hour)
			s.Clashes = map[string]Clash{s.Self.Address: {First: t0.Add(-c.first), Last: t0.Add(-c.last)}}
			if a := Decide(s); a.Do != Update || a.Target != c.want {
				t.Errorf("%v of %s, want an update of %s: %s", a.Do, a.Target, c.want, a.Why)
			}
		})
	}
}
