package problem_test

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/internal/problem"
	"muster/internal/wording"
)

var update = flag.Bool("update", false, "rewrite the golden file")

// laptop hears pi-1 report a problem of pi-2.
var laptop = wording.Reader{Profile: "lab.yaml", Speaker: "pi-1",
	Boards: []wording.Board{{ID: "1", Name: "pi-1", Address: "10.0.0.1"}, {ID: "2", Name: "pi-2", Address: "10.0.0.2"}}}

// TestWordingOfTheCatalogue records each step with its fields, and how it reads on a laptop if that differs.
func TestWordingOfTheCatalogue(t *testing.T) {
	const path = "testdata/remedies.golden"
	var b strings.Builder
	all := problem.Remedies()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		r := all[name].At("2")
		if r.String() == "" {
			continue
		}
		fmt.Fprintln(&b, name)
		for _, s := range r.Steps {
			tags := s.Tags + map[bool]string{true: " login"}[s.Login] + map[bool]string{true: " destructive"}[s.Destructive]
			fmt.Fprintf(&b, "  %v %s\n", strings.Fields(tags), s.Text)
		}
		if text := laptop.Remedy(r); text != r.String() {
			fmt.Fprintf(&b, "  laptop: %s\n", text)
		}
	}
	if *update {
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if want, err := os.ReadFile(path); err != nil || string(want) != b.String() {
		t.Errorf("the wording differs from %s (%v); run the test with -update, and read the difference", path, err)
	}
}

// TestStepsDoNoHarmOnALaptop requires that no command acts on the laptop itself, or on a board that is not meant.
func TestStepsDoNoHarmOnALaptop(t *testing.T) {
	sent := 0
	for name, r := range problem.Remedies() {
		for _, s := range r.At("2").Steps {
			text, c := laptop.Remedy(problem.Remedy{Steps: problem.Steps{s}}), problem.ParseCommand(s.Command)
			board := "pi-1"
			if s.Has(problem.There) {
				board = "pi-2"
			} else if s.Has(problem.Chosen) {
				board = "BOARD"
			}
			switch {
			case strings.Contains(strings.ToLower(text), "this board"):
				t.Errorf("%s may be read on another computer, so it must not say \"this board\": %s", name, text)
			case strings.Contains(text, " --board "+board) && strings.Contains(text, "` on that board") && !s.Login:
				t.Errorf("%s sends the reader to a board with a command for the laptop: %s", name, text)
			case c.Has("--yes"):
				t.Errorf("%s asks for no confirmation: %s", name, text)
			case s.Command == "", c.Has("--help"), strings.Contains(text, "agent report --profile"):
			case s.Login:
				if sent++; !strings.Contains(text, "needs a login on "+board) ||
					!strings.Contains(text, " sudo "+s.Command) && !strings.HasSuffix(s.Text, ":  "+s.Command) {
					t.Errorf("%s is not sent to %s: %s", name, board, text)
				}
			case c.Remote() && !strings.Contains(text, " --profile "),
				c.Bound() && !s.Has(problem.Anywhere) && !strings.Contains(text, " --board "+board):
				t.Errorf("%s does not ask %s: %s", name, board, text)
			}
		}
	}
	if sent < 40 {
		t.Errorf("only %d commands go to a board", sent)
	}
}

// On a board, a command has no --board. Only the words keep the reader from typing it on the wrong one.
func TestACommandForAnotherBoardSaysWhere(t *testing.T) {
	place := regexp.MustCompile(`BOARD|PLACE|\bthere\b|(that|those|each|such|its) (board|voter)`)
	for name, r := range problem.Remedies() {
		if strings.HasPrefix(r.Cause, "no-login/") || strings.HasPrefix(r.Cause, "remote/") { // only a laptop shows these
			continue
		}
		for _, s := range r.Steps {
			if problem.ParseCommand(s.Command).Bound() && s.Has(problem.There) && !place.MatchString(s.Text) {
				t.Errorf("%s does not say where to run it: %s", name, s.Text)
			}
		}
	}
}
