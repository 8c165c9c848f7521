package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestSearch(t *testing.T) {
	const now = "1.0+7.gabc"
	for _, tt := range []struct {
		name, before, failing string
		hours                 time.Duration // each suite takes one
		ran, after, says      string
		more                  []string // suites beside a, b and c
		only                  []string // the suites to run, if not all
	}{
		{name: "the first search", hours: 2, ran: "a b",
			after: "a " + now + " SEED=1\nb " + now + " SEED=2\n", says: "still needs a pass of: c\n"},
		{name: "what has waited longest goes first", before: "# head\nb 1.0+1.g SEED=9\na 1.0+2.g SEED=9\n", hours: 2,
			ran: "c b", after: "# head\na 1.0+2.g SEED=9\nc " + now + " SEED=1\nb " + now + " SEED=2\n", says: "Every suite"},
		{name: "a pass before the last release does not count", before: "a 0.9+1.g SEED=9\nb 1.0 SEED=9\n", hours: 1,
			ran: "c", after: "a 0.9+1.g SEED=9\nb 1.0 SEED=9\nc " + now + " SEED=1\n", says: "a pass of: a, b\n"},
		{name: "a failure takes back a pass, and is not tried again", before: "a 1.0+1.g SEED=9\n", failing: "a", hours: 6,
			ran: "b c a b c b", after: "c " + now + " SEED=5\nb " + now + " SEED=6\n", says: "make a SEED=3\n"},
		{name: "an old pass of fuzz waits for a change", more: []string{"fuzz"}, before: "fuzz 0.8+1.g SEED=9\na 0.9+1.g SEED=9\n",
			hours: 3, ran: "b c a",
			after: "fuzz 0.8+1.g SEED=9\nb " + now + " SEED=1\nc " + now + " SEED=2\na " + now + " SEED=3\n",
			says:  "record.\nRepeat these if their subjects or dependencies have changed since their pass: fuzz\n"},
		{name: "fuzz without a pass is needed", more: []string{"fuzz"}, hours: 1, ran: "a",
			after: "a " + now + " SEED=1\n", says: "still needs a pass of: b, c, fuzz\n"},
		{name: "a search of one suite names the others that are needed", only: []string{"b"}, hours: 1, ran: "b",
			after: "b " + now + " SEED=1\n", says: "still needs a pass of: a, c\n"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var ran []string
				s := search{record: filepath.Join(t.TempDir(), "record"), version: now,
					all:  append([]string{"a", "b", "c"}, tt.more...),
					seed: func() uint32 { return uint32(len(ran) + 1) },
					build: func(target string, _ ...string) stage {
						ran = append(ran, target)
						time.Sleep(time.Hour)
						return stage{target, time.Hour, target != tt.failing}
					}}
				if s.suites = s.all; tt.only != nil {
					s.suites = tt.only
				}
				if err := os.WriteFile(s.record, []byte(tt.before), 0o644); err != nil {
					t.Fatal(err)
				}
				var out strings.Builder
				err := s.run(t.Context(), time.Now().Add(tt.hours*time.Hour), &out)
				after, _ := os.ReadFile(s.record)
				if (err != nil) != (tt.failing != "") || strings.Join(ran, " ") != tt.ran || string(after) != tt.after ||
					!strings.Contains(out.String(), tt.says) {
					t.Errorf("%v: %v ran, and the record is:\n%s%s", err, ran, after, &out)
				}
			})
		})
	}
}

func TestStagesGoOnAfterAFailure(t *testing.T) {
	var out strings.Builder
	err := runStages(t.Context(), func(target string, _ ...string) stage {
		return stage{target, 90 * time.Second, target != "first"}
	}, []string{"first", "second"}, &out)
	const want = "stage result minutes first FAILED 1.5 second passed 1.5 in all 3.0"
	if err == nil || strings.Join(strings.Fields(out.String()), " ") != want {
		t.Errorf("%v:\n%s", err, &out)
	}
}

func TestOnlyTheFirstSeedIsRepeated(t *testing.T) {
	seed, err := seeds("7")
	if err != nil {
		t.Fatal(err)
	}
	if first, second := seed(), seed(); first != 7 || second == 7 {
		t.Errorf("seeds %d and %d", first, second)
	}
	if _, err := seeds("seven"); err == nil {
		t.Error("a word was taken for a seed")
	}
}
