package main

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/bootstrap"
)

// TestOwnersFindTheWordsOfEveryState: the words in a table lead to the state's line in the docs.
func TestOwnersFindTheWordsOfEveryState(t *testing.T) {
	shown := map[string][]string{}
	line := regexp.MustCompile(`(?m)^\| ([a-z/, -]+) \| ([^|]+) \|[^|]+\|[^|]+\|$`)
	states, _, _ := strings.Cut(document(t, "docs/reference/status.md"), "\n## Warnings\n") // some share a state's ID
	for _, m := range line.FindAllStringSubmatch(states, -1) {
		for name := range strings.SplitSeq(m[1], ", ") {
			shown[name] = strings.Split(m[2], "; ")
		}
	}
	for _, row := range bootstrap.Rows() {
		for _, role := range []string{"voter", "standby", "none"} {
			words := control.StateWords(string(row), role)
			if !slices.Contains(shown[string(row)], words) {
				t.Errorf("docs/reference/status.md does not show %s as %q", row, words)
			}
			if len(words) > titleWidth {
				t.Errorf("%q does not fit the column of agent events", words)
			}
		}
	}
}

func TestEventsInPlainWords(t *testing.T) {
	for want, e := range map[string]control.Event{
		"  running  ":     {Kind: "state", Name: "restart", Role: "voter"},
		"  has a seat  ":  {Kind: "state", Name: "restart"},
		"  standing by  ": {Kind: "state", Name: "found/plan-knows-me-not", Role: "standby"},
		"  writes: no  ":  {Kind: "writes", Name: "no"},
		"! step failed           list members: timed out\n": {Kind: "failure", Name: "restart/asked",
			Text: "list members: context deadline exceeded"},
	} {
		a := newTestApp(t)
		if err := a.printEvent(e); err != nil || !strings.Contains(a.out.String(), want) {
			t.Errorf("%q (%v) lacks %q", a.out, err, want)
		}
	}
}

func TestFleetWordsOfAFleetThatHasGrown(t *testing.T) {
	f := &control.Fleet{Cluster: "lab", BoardsExpected: 4, BoardsAlive: 6, FoundingQuorum: 3, Voters: 3}
	if got, want := fleetWords(f, true), "lab, 6 boards on, 3 voters wanted"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
