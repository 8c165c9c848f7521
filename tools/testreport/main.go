// Testreport runs the Makefile's tests and summarizes their results, so that a skipped or failed test is not lost in
// the output. docs/dev/testing.md describes the checks.
//
//	testreport run go test ARGUMENT...               runs go test, and lists the tests that were skipped
//	testreport scenarios PATTERN DIR...              runs each test in the packages that matches the pattern by itself
//	testreport stages TARGET...                      makes the targets, and prints a table of their results and times
//	testreport search TIME FILE VERSION ALL SUITE... makes the suites with new seeds for that time, records them in FILE,
//	                                                 and says which of ALL the next release still needs
//	testreport agent                                 builds the agent under test, and prints its path
//
// Results are stored only in Go's test cache, which keeps one result per package and call of go test. `scenarios`
// therefore calls go test once for each scenario. After a failure, or a change to a file that one scenario reads, only
// that scenario runs again. `run` and `scenarios` fail if no test ran.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"muster/internal/testbuild"
)

func main() {
	// Ctrl-C reaches the tests too. They need this end of their pipes while they remove their boards.
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT)
	err := onSources(ctx, os.Args[1:], os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}

// onSources gives the tests the fingerprint of the sources, and fails if that is outdated when they end.
func onSources(ctx context.Context, args []string, out io.Writer) error {
	sources, err := testbuild.Fingerprint(".")
	// Each `go run` puts Go's directory before PATH, on which stored results depend. A stage must have the same PATH
	// whether it runs alone or within a check.
	path := strings.Join(slices.Compact(filepath.SplitList(os.Getenv("PATH"))), ":")
	if err = errors.Join(err, os.Setenv(testbuild.SourcesEnv, sources), os.Setenv("PATH", path)); err != nil {
		return err
	}
	began := time.Now()
	err = errors.Join(dispatch(ctx, args, out), touchEditedSince(began))
	if edited := testbuild.Unchanged(".", sources); edited != nil {
		// A test may have run a script with the edit, and its result would count again once the edit is undone.
		return errors.Join(err, edited, exec.Command("go", "clean", "-testcache").Run())
	}
	return err
}

// touchEditedSince makes the readers of a page or of test data run again if it was edited during the tests. Go looks at
// a file only after the test has ended, and would credit the new content with the result of the old.
func touchEditedSince(began time.Time) error {
	return filepath.WalkDir(".", func(path string, _ os.DirEntry, _ error) error {
		if filepath.Ext(path) != ".md" && !strings.Contains(path, "testdata/") {
			return nil
		}
		if info, err := os.Stat(path); err != nil || info.ModTime().Before(began) {
			return nil
		}
		return os.Chtimes(path, time.Time{}, time.Now())
	})
}

func dispatch(ctx context.Context, args []string, out io.Writer) error {
	switch {
	case len(args) >= 3 && args[0] == "run":
		tests, err := goTest(args[1:], out)
		tests.print(out)
		return err
	case len(args) >= 3 && args[0] == "scenarios":
		return runScenarios(ctx, args[1], args[2:], out)
	case len(args) >= 2 && args[0] == "stages":
		return runStages(ctx, withMake, args[1:], out)
	case len(args) >= 6 && args[0] == "search":
		span, err := time.ParseDuration(args[1])
		if err != nil {
			return fmt.Errorf("%w; give the time as in FOR=90m or FOR=8h", err)
		}
		seed, err := seeds(os.Getenv("SEED"))
		if err != nil {
			return err
		}
		s := search{record: args[2], version: args[3], all: strings.Fields(args[4]), suites: args[5:], build: withMake, seed: seed}
		return s.run(ctx, time.Now().Add(span), out)
	case len(args) == 1 && args[0] == "agent":
		path, err := testbuild.Agent()
		fmt.Fprintln(out, path)
		return err
	}
	return errors.New("usage: testreport run|scenarios|stages|search|agent; see: go doc ./tools/testreport")
}
