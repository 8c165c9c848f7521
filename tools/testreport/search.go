package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// afterChanges are the suites that a release needs again only if their subjects or dependencies have changed. That is
// for the maintainer to judge, so any recorded pass of them counts.
var afterChanges = []string{"fuzz", "sizing", "recipes"}

// search runs the open-ended suites one after another.
type search struct {
	// record is a file with a line for each suite whose last run passed: the suite, the version and the seed. The suite
	// that ran last stands last.
	record string
	// version is that of the checkout, as packaging/version.sh prints it.
	version string
	// all are the suites that a release needs, and suites are those of them that this search runs.
	all, suites []string
	build       maker
	seed        func() uint32
}

// seeds returns the source of a search's seeds. They are random, except that the first can repeat a run that failed.
func seeds(first string) (func() uint32, error) {
	if first == "" {
		return rand.Uint32, nil
	}
	n, err := strconv.ParseUint(first, 10, 32)
	if err != nil {
		return nil, fmt.Errorf("SEED=%s is not a seed; use the number that the failed run printed", first)
	}
	next := uint32(n)
	return func() (seed uint32) {
		seed, next = next, rand.Uint32()
		return seed
	}, nil
}

// run starts one suite after the other until the time is over. Those that the next release needs go first, and otherwise
// the one that has waited longest. A suite that fails is not started again, because a pass with another seed would hide
// the failure.
func (s search) run(ctx context.Context, until time.Time, out io.Writer) error {
	text, err := os.ReadFile(s.record)
	if err != nil {
		return err
	}
	lines := slices.Collect(strings.Lines(string(text)))
	byAge := slices.Clone(s.suites)
	slices.SortStableFunc(byAge, func(a, b string) int { return lineOf(lines, a) - lineOf(lines, b) })
	queue, _ := s.due(lines, byAge)
	for _, suite := range byAge {
		if !slices.Contains(queue, suite) {
			queue = append(queue, suite)
		}
	}
	var ended []stage
	for len(queue) > 0 && time.Now().Before(until) {
		suite, seed := queue[0], fmt.Sprint("SEED=", s.seed())
		result := s.build(suite, seed)
		if ctx.Err() != nil {
			return errInterrupted
		}
		ended, queue = append(ended, result), queue[1:]
		if i := lineOf(lines, suite); i >= 0 {
			lines = slices.Delete(lines, i, i+1)
		}
		if result.passed {
			lines, queue = append(lines, fmt.Sprintln(suite, s.version, seed)), append(queue, suite)
		} else {
			fmt.Fprintf(out, "%s failed; to repeat it: make %s %s\n", suite, suite, seed)
		}
		if err := os.WriteFile(s.record, []byte(strings.Join(lines, "")), 0o644); err != nil {
			return err
		}
	}
	err = printStages(ended, out)
	due, ifChanged := s.due(lines, s.all)
	if len(due) > 0 {
		fmt.Fprintf(out, "\nThe next release still needs a pass of: %s\n", strings.Join(due, ", "))
	} else {
		fmt.Fprintf(out, "\nEvery suite that a release always needs has passed. Commit %s.\n", s.record)
	}
	if len(ifChanged) > 0 {
		fmt.Fprintf(out, "Repeat these if their subjects or dependencies have changed since their pass: %s\n",
			strings.Join(ifChanged, ", "))
	}
	return errors.Join(err, ctx.Err())
}

// due returns the suites that have not passed on a commit after the last release. Those of afterChanges that have an
// older pass are returned separately.
func (s search) due(lines, suites []string) (due, ifChanged []string) {
	release, _, _ := strings.Cut(s.version, "+")
	for _, suite := range suites {
		switch i := lineOf(lines, suite); {
		case i >= 0 && strings.HasPrefix(lines[i], suite+" "+release+"+"):
		case i >= 0 && slices.Contains(afterChanges, suite):
			ifChanged = append(ifChanged, suite)
		default:
			due = append(due, suite)
		}
	}
	return due, ifChanged
}

// lineOf returns the index of a suite's line, or -1.
func lineOf(lines []string, suite string) int {
	return slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, suite+" ") })
}
