package main

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

var errNothingRan = errors.New("no test ran: all were skipped, or none matches the pattern")

// goTest runs a go test command, and prints what go test would. It adds -json, because go test does not report
// skipped tests otherwise.
func goTest(command []string, out io.Writer) (tally, error) {
	// -json is verbose by itself, and with -v it would not report the start of a benchmark.
	args := slices.DeleteFunc(slices.Clone(command[1:]), func(arg string) bool { return arg == "-v" })
	cmd := exec.Command(command[0], slices.Insert(args, 1, "-json")...)
	events, w := io.Pipe()
	cmd.Stdout, cmd.Stderr = w, w
	go func() { w.CloseWithError(cmd.Run()) }()
	tests, err := filter(events, out, slices.Contains(command, "-v") || slices.Contains(command, "-bench"))
	if err != nil {
		return tests, fmt.Errorf("go test: %w", err)
	} else if tests.ran() == 0 {
		return tests, errNothingRan
	}
	return tests, nil
}

// event is a line of go test -json; see go doc cmd/test2json.
type event struct{ Action, Package, Test, Output string }

var (
	progress = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)
	// A message of t.Log or t.Skip: its position, its first line, and further lines that are indented deeper.
	message = regexp.MustCompile(`(?m)^    \S+\.go:\d+: (.*(?:\n        .*)*)`)
)

// filter prints the events as text. Unless it is verbose, it holds back a test's output, and drops it if the test passes.
func filter(events io.Reader, out io.Writer, verbose bool) (tally, error) {
	tests, held := tally{}, map[string][]byte{}
	release := func(name string) {
		if !verbose && len(held[name]) > 0 {
			fmt.Fprintf(out, "=== %s\n%s", name, held[name])
		}
		delete(held, name)
	}
	lines := bufio.NewScanner(events)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil {
			e = event{Output: lines.Text() + "\n"}
		}
		if verbose || e.Test == "" && e.Output != "PASS\n" {
			fmt.Fprint(out, e.Output)
		}
		switch name := e.Package + " " + e.Test; {
		case e.Test == "":
		case e.Action == "run": // a benchmark that passes reports no end, so the start counts
			tests.started(name)
		case e.Action == "skip":
			tests[name] = cmp.Or(lastMessage(held[name]), "no reason given")
			delete(held, name)
		case e.Action == "pass":
			delete(held, name)
		case e.Action == "fail":
			release(name)
		case !progress.MatchString(e.Output):
			held[name] = append(held[name], e.Output...)
		}
	}
	// A test that a timeout, a panic or a signal has cut short reports no end.
	for _, name := range slices.Sorted(maps.Keys(held)) {
		release(name)
	}
	return tests, lines.Err()
}

// lastMessage returns the last message in a test's output on one line. In a skipped test that is the reason.
func lastMessage(output []byte) string {
	all := message.FindAllSubmatch(output, -1)
	if len(all) == 0 {
		return ""
	}
	return strings.Join(strings.Fields(string(all[len(all)-1][1])), " ")
}

// tally has the tests that have no subtests, by package and name. The value says why a test was skipped, and is empty
// if it ran.
type tally map[string]string

func (t tally) started(name string) {
	t[name] = ""
	for i := strings.LastIndex(name, "/"); i >= 0; i = strings.LastIndex(name[:i], "/") {
		delete(t, name[:i])
	}
}

func (t tally) ran() int { return len(t.byReason()[""]) }

func (t tally) byReason() map[string][]string {
	names := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(t)) {
		names[t[name]] = append(names[t[name]], name)
	}
	return names
}

// print counts the tests, and lists those that were skipped.
func (t tally) print(out io.Writer) {
	fmt.Fprintf(out, "Tests and subtests: %d ran, %d skipped\n", t.ran(), len(t)-t.ran())
	skipped := t.byReason()
	delete(skipped, "")
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		fmt.Fprintf(out, "\n%d skipped: %s\n    %s\n", len(skipped[reason]), reason, strings.Join(skipped[reason], "\n    "))
	}
}
