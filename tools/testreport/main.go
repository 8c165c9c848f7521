// Testreport records the Makefile's stages, and lists the tests that were skipped in several runs of go test, which by
// itself names them only among all the output of -v. The Makefile runs its tests through it.
//
//	testreport run FILE go test ARGUMENT...     runs go test and appends each test's result to FILE
//	testreport stages [FLAG...] DIR TARGET...   makes the targets in order, and records each in DIR
//	testreport summary DIR [TARGET...]          lists the skipped tests and the stages; fails unless all stages passed
//	testreport idle COMMAND...                  runs a command in a session of the lowest priority
//	testreport tree                             prints a fingerprint of the working tree, for stages -tree
//
// The run verb prints one line per package and the output of failed tests, or all output with -v or -bench. With "-" as
// FILE it lists the skipped tests at once. It fails when go test fails, and also when no test ran.
package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"syscall"
)

var errUsage = errors.New("usage: testreport run|stages|summary|idle|tree; see: go doc ./tools/testreport")

func main() {
	var err error
	switch args := os.Args[1:]; {
	case len(args) >= 4 && args[0] == "run":
		// Ctrl-C reaches the tests too. They need this end of the pipe while they remove their boards.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGINT)
		err = run(args[1], args[2:], os.Stdout, os.Stderr)
	case len(args) >= 2 && args[0] == "stages":
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
		err = runStages(ctx, args[1:], os.Stdout)
		stop()
	case len(args) >= 2 && args[0] == "summary":
		err = summarize(args[1], args[2:], os.Stdout)
	case len(args) >= 2 && args[0] == "idle":
		err = runIdle(args[1:])
	case len(args) == 1 && args[0] == "tree":
		var tree string
		tree, err = fingerprint()
		fmt.Println(tree)
	default:
		err = errUsage
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "testreport:", err)
		os.Exit(1)
	}
}

// run runs a go test command and appends the results to the file.
func run(file string, command []string, stdout, stderr io.Writer) error {
	if file == "-" {
		var results bytes.Buffer
		err := goTest(command, &results, stdout, stderr)
		if results.Len() == 0 {
			return err
		}
		return errors.Join(err, listSkipped(&results, stdout))
	}
	results, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	defer results.Close()
	return goTest(command, results, stdout, stderr)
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

func skipped(file string, out io.Writer) error {
	results, err := os.Open(file)
	if err != nil {
		return err
	}
	defer results.Close()
	return listSkipped(results, out)
}
