package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"muster/internal/testbuild"
	"muster/internal/testtier"
)

// binaries is where the test programs are kept. go test links none that it finds there up to date.
const binaries = "bin/test/"

// everyScenario is the pattern with which the checks ask for a whole tier.
const everyScenario = "."

// outcome is what became of a scenario.
type outcome struct {
	scenario
	took   time.Duration
	output string
	tests  tally
	err    error
}

// runScenarios runs those scenarios of the current tier that match the pattern, and prints each outcome as it comes.
func runScenarios(ctx context.Context, pattern string, dirs []string, out io.Writer) error {
	all, err := findScenarios(dirs)
	wanted, badPattern := regexp.Compile(pattern)
	if err = errors.Join(err, badPattern); err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(s scenario) bool {
		return !wanted.MatchString(s.name) || !s.due(pattern != everyScenario)
	})
	if err := compile(all); err != nil {
		return err
	}
	q := queue{least: 2 * runtime.NumCPU(), most: 8 * runtime.NumCPU(), spare: watchProcessors(), blocked: lockWaiters,
		start: runOne}
	if testtier.Measuring() {
		q.least, q.most = 1, 1
	}
	var failed []string
	tests, passed, stored := tally{}, 0, 0
	q.run(ctx, all, func(o outcome) {
		maps.Copy(tests, o.tests)
		switch {
		case ctx.Err() != nil, errors.Is(o.err, errNothingRan): // it was interrupted or skipped
		case o.err != nil:
			failed = append(failed, o.String())
			fmt.Fprintf(out, "%sFAIL  %4.0fs  %s\n", o.output, o.took.Seconds(), o.scenario)
		case strings.Contains(o.output, "\t(cached)"):
			stored++
		default:
			if passed++; testtier.Measuring() {
				fmt.Fprint(out, o.output)
			}
			fmt.Fprintf(out, "ok    %4.0fs  %s\n", o.took.Seconds(), o.scenario)
		}
	})
	tests.print(out)
	fmt.Fprintf(out, "\nScenarios: %d passed (%d of them in an earlier run), %d failed\n", passed+stored, stored, len(failed))
	if len(failed) > 0 {
		return fmt.Errorf("these scenarios failed:\n    %s", strings.Join(failed, "\n    "))
	} else if passed+stored == 0 && ctx.Err() == nil {
		return errNothingRan
	}
	return ctx.Err()
}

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

func runOne(s scenario) outcome {
	command := []string{"go", "test", "-vet=off", "-o", binaries, "-timeout=45m", "-parallel=3", "-run=^" + s.name + "$",
		"./" + filepath.Clean(s.dir)}
	if testtier.Measuring() {
		command = append(command, "-v")
	}
	// Several stages run a scenario with different settings. Go finds only the latest result for the same arguments, so
	// the settings become an argument: a pattern that matches no test.
	var settings strings.Builder
	for _, name := range []string{testtier.SpeedEnv, testbuild.BeforeEnv, "MUSTER_SUITE"} {
		if value := os.Getenv(name); value != "" {
			settings.WriteString(regexp.QuoteMeta(name + "=" + value + ";"))
		}
	}
	if settings.String() != "" {
		command = append(command, "-skip="+settings.String())
	}
	var output strings.Builder
	began := time.Now()
	tests, err := goTest(command, &output)
	return outcome{s, time.Since(began), output.String(), tests, err}
}
