package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"
)

var errInterrupted = errors.New("interrupted")

// stage is a make target that has ended.
type stage struct {
	name   string
	took   time.Duration
	passed bool
}

// maker makes one target, with more variables.
type maker func(target string, variables ...string) stage

// withMake runs make. Ctrl-C reaches it too, and it is waited for, because tests need time to remove their boards.
func withMake(target string, variables ...string) stage {
	fmt.Printf("\n== make %s\n", strings.Join(append([]string{target}, variables...), " "))
	cmd := exec.Command("make", append([]string{"--no-print-directory", target}, variables...)...)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	began := time.Now()
	err := cmd.Run()
	return stage{target, time.Since(began), err == nil}
}

// runStages makes all targets, also after a failure, so that one run shows all that is wrong.
func runStages(ctx context.Context, build maker, targets []string, out io.Writer) error {
	var ended []stage
	for _, target := range targets {
		if ctx.Err() != nil {
			return errInterrupted
		}
		ended = append(ended, build(target))
	}
	return printStages(ended, out)
}

// printStages prints a table of the stages, and fails unless they all passed.
func printStages(ended []stage, out io.Writer) error {
	var sum time.Duration
	var failed []string
	fmt.Fprintf(out, "\n%-16s %-7s %7s\n", "stage", "result", "minutes")
	for _, s := range ended {
		verdict := "passed"
		if sum += s.took; !s.passed {
			verdict, failed = "FAILED", append(failed, s.name)
		}
		fmt.Fprintf(out, "%-16s %-7s %7.1f\n", s.name, verdict, s.took.Minutes())
	}
	fmt.Fprintf(out, "%-24s %7.1f\n", "in all", sum.Minutes())
	if len(failed) > 0 {
		return fmt.Errorf("these stages failed: %s", strings.Join(failed, ", "))
	}
	return nil
}
