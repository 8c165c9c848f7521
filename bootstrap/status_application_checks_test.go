package bootstrap

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"muster/internal/problem"
)

// checked is board a, where a URL has these states on the boards a to d. A space is a board that does not tell.
func checked(states string) State {
	s := voter()
	s.Checks = []Check{{"tag1", "http://app", CheckState(strings.TrimSpace(states[:1]))}}
	for i := range s.Peers {
		s.Peers[i].Checks = encodeChecks([]Check{{Tag: "else", State: CheckFails},
			{Tag: "tag1", State: CheckState(strings.TrimSpace(states[i+1 : i+2]))}})
	}
	return s
}

func TestApplications(t *testing.T) {
	const (
		down    = "broken: the check http://app now fails on all boards"
		never   = "weak: the check http://app has never passed on any board"
		failsOn = "weak: the check http://app now fails on "
		unsure  = ", and is not known to pass on any other board"
	)
	for _, c := range []struct {
		name, states string
		edit         func(*State)
		want         string
	}{
		{"all answer", "uuuu", nil, ""},
		{"it runs on some boards", "nuun", nil, ""},
		{"here", "fuuu", nil, failsOn + "a"},
		{"seen from a board that never ran it", "nfuf", nil, failsOn + "b, d"},
		{"everywhere", "ffff", nil, down},
		{"wherever it ran", "nffn", nil, down},
		{"nowhere ever", "nnnn", nil, never},
		{"starting after a power cut", "pppp", nil, ""},
		{"the last board may still work", "fffp", nil, failsOn + "a, b, c" + unsure},
		{"a board that does not say may run it", "nnn ", nil, ""},
		{"one that does not say beside dead ones", "fff ", nil, failsOn + "a, b, c" + unsure},
		{"a state of a later version", "nnnZ", nil, ""},
		{"a board that is off", "ffff", func(s *State) { s.peer("d").Alive = false }, failsOn + "a, b, c" + unsure},
		{"the failing board is off", "uuuf", func(s *State) { s.peer("d").Alive = false }, ""},
		{"a board has left", "fffu", func(s *State) { s.peer("d").Left = true }, down},
		{"this board has left", "ffff", func(s *State) { s.Secret.Left = true }, ""},
		{"a voter has not been met", "nnnn", func(s *State) { s.Peers = s.Peers[1:] }, ""},
		{"many have not answered", "nnnn", func(s *State) { s.Backlog = true }, ""},
		{"a lone voter has just started", "nnnn", func(s *State) { s.Peers, s.Cluster, s.Here = nil, list("a"), t0 }, ""},
		{"a fleet of one", "lnnn", func(s *State) {
			s.Peers, s.Cluster, s.Here = nil, list("a"), t0.Add(-time.Minute)
		}, down},
		{"a primary", "nann", nil, ""},
		{"the primary has moved twice", "llan", nil, ""},
		{"the new primary restarts", "lpnn", nil, ""},
		{"no primary is left", "llnn", nil, down},
		{"the primary is dead, and another agent starts", "ln n", nil, failsOn + "a" + unsure},
		{"the first board died before two others came", "laan", nil, failsOn + "a"},
		{"the last of several still answers", "llun", nil, failsOn + "a, b"},
	} {
		s := checked(c.states)
		if c.edit != nil {
			c.edit(&s)
		}
		var got []string
		for _, w := range applicationWarnings(s) {
			got = append(got, string(w.Grade)+": "+w.Fault)
		}
		if text := strings.Join(got, "|"); text != c.want {
			t.Errorf("%s: got %q, want %q", c.name, text, c.want)
		}
	}
	if w := applicationWarnings(checked("ufuu"))[0]; w.Board != "b" {
		t.Errorf("the board at fault is %q", w.Board)
	}
	if w := applicationWarnings(checked("nnnn"))[0]; w.Remedy.Cause != problem.NeverAnswered.Code {
		t.Errorf("the remedy is %q", w.Remedy.String())
	}
	s := checked("ffff")
	s.Checks = append(s.Checks, Check{"else", "http://other", CheckFails})
	if w := applicationWarnings(s); len(w) != 1 || strings.Count(w[0].Fault, "now fails") != 2 {
		t.Errorf("two dead applications: %+v", w)
	}
}

// mustIgnoreApplications wants the same action whether applications answer or not.
func mustIgnoreApplications(t *testing.T, s State) {
	t.Helper()
	want := Decide(s)
	s.Peers = slices.Clone(s.Peers)
	s.Checks = []Check{{"tag1", "http://app", CheckFails}}
	for i := range s.Peers {
		s.Peers[i].Checks = "tag1" + string([]CheckState{CheckFails, CheckUp}[i%2])
	}
	s.Warnings = slices.Concat(s.Warnings, Warn(problem.ApplicationDown.Found("x"), problem.ApplicationFailing.Found("x")))
	got := Decide(s)
	if got.Why = want.Why; !reflect.DeepEqual(got, want) {
		t.Errorf("with a dead application: %+v, without: %+v", got, want)
	}
}

func TestFullMetadataKeepsAFailingCheck(t *testing.T) {
	var checks []Check
	for i := range 16 {
		checks = append(checks, Check{Tag: fmt.Sprintf("%04d", i), State: CheckUp})
	}
	p := fullMetadata()
	p.Suspects, p.Format = "0001", 1
	passing := encodeChecks(checks)
	checks[7].State, checks[9].State = CheckFails, CheckFails
	seen := map[string]bool{}
	for most := 400; most < 700; most++ {
		through := func(encoded string) Peer {
			p.Checks = encoded
			text, _ := EncodeMetadata(p, most)
			got, _ := DecodeMetadata(text)
			return got
		}
		without, with := through(""), through(passing)
		if with.Checks = ""; with != without {
			t.Fatalf("in %d bytes: %+v, and without checks %+v", most, with, without)
		}
		failing := through(encodeChecks(checks))
		seen[fewerChecks(failing, 0)], seen["all"] = true, seen["all"] || failing.Checks == encodeChecks(checks)
		if failing.Name != "" && (fewerChecks(failing, 0) != "0007f0009f" || failing.Suspects == "") ||
			failing.State != "" && failing.Checks == "" {
			t.Fatalf("in %d bytes, what is only displayed has displaced a fault: %+v", most, failing)
		}
	}
	want := map[string]bool{"": true, "0007f": true, "0007f0009f": true, "all": true}
	if !reflect.DeepEqual(seen, want) {
		t.Errorf("the metadata had %v", seen)
	}
}

// The old primary's URL has stopped answering. The new primary has room for one of its eight results.
func TestFullMetadataShowsThatARoleHasMoved(t *testing.T) {
	var checks []Check
	for i := range 8 {
		checks = append(checks, Check{Tag: fmt.Sprintf("%04d", i), State: CheckUp})
	}
	checks[5].State = CheckUpAlone
	s := voter()
	s.Checks = []Check{{"0005", "http://primary", CheckFailsAlone}}
	p := s.Peers[0]
	p.Format, p.Checks = 1, encodeChecks(checks[:1])
	room, _ := EncodeMetadata(p, 512)
	p.Checks = encodeChecks(checks)
	text, _ := EncodeMetadata(p, len(room))
	got, _ := DecodeMetadata(text)
	s.Peers[0].Checks = got.Checks
	if warnings := applicationWarnings(s); len(warnings) > 0 || len(failingBoards(s)) > 0 {
		t.Errorf("with %q: %+v", got.Checks, warnings)
	}
}

func TestABoardWhoseCheckFailsIsNotWell(t *testing.T) {
	for states, want := range map[string]Standing{"uuuf": Wrong, "ffff": Wrong, "uuuu": Well, "uuun": Well, "annl": Well} {
		if got := Assess(checked(states), RollCall{}).Verdict("d", Well); got.Standing != want {
			t.Errorf("%s: %+v", states, got)
		}
	}
}
