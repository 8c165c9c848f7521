// Testreport runs the Makefile's tests and sums up their results. docs/dev/testing.md describes the checks.
//
//	testreport run go test ARGUMENT...           runs go test, and lists the tests that were skipped
//	testreport scenarios PATTERN DIR...          runs each test in the packages that matches the pattern by itself
//	testreport stages TARGET...                  makes the targets, and prints a table of their results and times
//	testreport search TIME FILE VERSION SUITE... makes the suites with new seeds for that time, and records them in FILE
//	testreport agent                             builds the agent under test, and prints its path
//
// Results are stored by Go's test cache alone. That cache keeps one result for each call of go test and package, so
// `scenarios` calls go test once for each scenario. A failure, or a change to a file that one scenario reads, then
// repeats only that scenario. `run` and `scenarios` fail if no test ran.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"

	"muster/internal/testbuild"
	"muster/internal/testtier"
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
	err = dispatch(ctx, args, out)
	if edited := testbuild.Unchanged(".", sources); edited != nil {
		// A test may have run a script with the edit, and its result would count again once the edit is undone.
		return errors.Join(err, edited, exec.Command("go", "clean", "-testcache").Run())
	}
	return err
}

func dispatch(ctx context.Context, args []string, out io.Writer) error {
	switch {
	case len(args) >= 3 && args[0] == "run":
		return run(args[1:], out, os.Stderr)
	case len(args) >= 3 && args[0] == "scenarios":
		return runScenarios(ctx, args[1], args[2:], out)
	case len(args) >= 2 && args[0] == "stages":
		return runStages(ctx, withMake, args[1:], out)
	case len(args) >= 5 && args[0] == "search":
		span, err := time.ParseDuration(args[1])
		if err != nil {
			return fmt.Errorf("%w; give the time as in FOR=90m or FOR=8h", err)
		}
		return search{args[2], args[3], args[4:], withMake, rand.Uint32}.run(ctx, time.Now().Add(span), out)
	case len(args) == 1 && args[0] == "agent":
		path, err := testbuild.Agent()
		fmt.Fprintln(out, path)
		return err
	}
	return errors.New("usage: testreport run|scenarios|stages|search|agent; see: go doc ./tools/testreport")
}

// run runs a go test command, and lists the tests that it skipped.
func run(command []string, stdout, stderr io.Writer) error {
	var results bytes.Buffer
	err := goTest(command, &results, stdout, stderr)
	return errors.Join(err, listSkipped(&results, stdout))
}

// runScenarios runs those scenarios of the current tier that match the pattern.
func runScenarios(ctx context.Context, pattern string, dirs []string, out io.Writer) error {
	wanted, err := regexp.Compile(pattern)
	if err != nil {
		return err
	}
	all, err := findScenarios(dirs)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s scenario) bool {
		return !wanted.MatchString(s.name) || s.long && !testtier.IsLong() || !s.timed && testtier.Measuring()
	})
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	q := queue{least: 3 * runtime.NumCPU(), most: 8 * runtime.NumCPU(), spare: watchProcessors(ctx, time.Second), start: runOne}
	if testtier.Measuring() {
		q.least, q.most = 1, 1
	}
	if err := compile(all); err != nil {
		return err
	}
	r := report{out: out, verbose: testtier.Measuring()}
	q.run(ctx, all, func(o *outcome) {
		if ctx.Err() == nil { // a scenario that Ctrl-C has ended has not failed
			r.add(o)
		}
	})
	return errors.Join(r.end(), ctx.Err())
}

// binaries is where the test programs are kept. go test links none that it finds there up to date.
const binaries = "bin/test/"

// compile builds the agent and the test programs, so that the scenarios which start together do not each do it.
func compile(all []scenario) error {
	var packages []string
	for _, s := range all {
		packages = append(packages, "./"+filepath.Clean(s.dir))
	}
	if len(packages) == 0 {
		return errNothingRan
	}
	if _, err := testbuild.Agent(); err != nil {
		return err
	}
	cmd := exec.Command("go", append([]string{"test", "-vet=off", "-c", "-o", binaries}, slices.Compact(packages)...)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	return cmd.Run()
}

// variant returns the settings with which another stage runs a scenario again, as a pattern that matches no test. Go
// finds only the latest result for the same arguments, so without it those stages would discard each other's results.
func variant() (label string) {
	for _, name := range []string{testtier.SpeedEnv, testbuild.BeforeEnv, "MUSTER_ACCESS", "MUSTER_SUITE"} {
		if value := os.Getenv(name); value != "" {
			label += regexp.QuoteMeta(name + "=" + value + ";")
		}
	}
	return label
}

func runOne(s scenario) outcome {
	o, began := outcome{scenario: s}, time.Now()
	command := []string{"go", "test", "-vet=off", "-o", binaries, "-timeout=45m", "-parallel=3", "-run=^" + s.name + "$",
		"./" + filepath.Clean(s.dir)}
	if testtier.Measuring() {
		command = append(command, "-v")
	}
	if label := variant(); label != "" {
		command = append(command, "-skip="+label)
	}
	var stderr bytes.Buffer
	o.err = goTest(command, &o.results, &o.output, &stderr)
	o.took, o.cached = time.Since(began), bytes.Contains(o.output.Bytes(), []byte("\t(cached)"))
	o.output.Write(stderr.Bytes())
	return o
}

func goTest(command []string, results, stdout, stderr io.Writer) error {
	// -json is verbose by itself, and with -v it would not report the start of a benchmark.
	args := slices.DeleteFunc(slices.Clone(command[1:]), func(arg string) bool { return arg == "-v" })
	cmd := exec.Command(command[0], slices.Insert(args, 1, "-json")...)
	cmd.Stderr = stderr
	events, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	err = filter(events, stdout, results, slices.Contains(command, "-v") || slices.Contains(command, "-bench"))
	// After an error nobody reads the pipe any more, and go test would block on it.
	events.Close()
	if failed := cmd.Wait(); failed != nil {
		if errors.Is(err, errNothingRan) {
			err = nil // go test has said why
		}
		return errors.Join(err, fmt.Errorf("go test: %w", failed))
	}
	return err
}
