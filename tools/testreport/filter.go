package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// event is a line of go test -json; see go doc cmd/test2json.
type event struct {
	Action, Package, Test, Output string
}

// result is a line of the results file: a test that ended.
type result struct {
	Package string `json:"package"`
	Test    string `json:"test"`
	Skipped bool   `json:"skipped,omitempty"`
	Reason  string `json:"reason,omitempty"`
}

// running holds a test's output until its result shows whether to print it.
type running struct {
	pkg, test string
	output    strings.Builder
}

// printer turns events into the text that go test prints without -json.
type printer struct {
	out     io.Writer
	results *json.Encoder
	verbose bool
	tests   []*running // in the order of their start
	// ran has the tests and benchmarks that began, were not skipped and have no subtests, by package and name.
	ran map[[2]string]bool
}

var errNothingRan = errors.New("no test ran: all were skipped, or none matches the pattern")

// filter prints the events as text and writes a result for each test that ends. It fails if none ran.
func filter(events io.Reader, out, results io.Writer, verbose bool) error {
	p := printer{out: out, results: json.NewEncoder(results), verbose: verbose, ran: map[[2]string]bool{}}
	// If go test is killed, no package reports its end.
	defer p.flush(func(*running) bool { return true })
	lines := bufio.NewReader(events)
	for {
		line, readErr := lines.ReadBytes('\n')
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		if err := p.handle(e); err != nil {
			return err
		}
		if errors.Is(readErr, io.EOF) {
			if len(p.ran) == 0 {
				return errNothingRan
			}
			return nil
		} else if readErr != nil {
			return readErr
		}
	}
}

// count goes by the start of a test, because a benchmark that passes reports no end.
func (p *printer) count(e event) {
	switch e.Action {
	case "run":
		for name := e.Test; strings.Contains(name, "/"); {
			name = name[:strings.LastIndex(name, "/")]
			delete(p.ran, [2]string{e.Package, name})
		}
		p.ran[[2]string{e.Package, e.Test}] = true
	case "skip":
		delete(p.ran, [2]string{e.Package, e.Test})
	}
}

func (p *printer) handle(e event) error {
	p.count(e)
	if p.verbose {
		fmt.Fprint(p.out, e.Output)
	}
	if e.Test == "" {
		if e.Action == "fail" || strings.HasPrefix(e.Output, "FAIL\t") {
			// Tests that a timeout, a panic or an exit cut short have no result of their own.
			p.flush(func(t *running) bool { return t.pkg == e.Package })
		}
		if !p.verbose && e.Output != "PASS\n" {
			fmt.Fprint(p.out, e.Output)
		}
		return nil
	}
	i := slices.IndexFunc(p.tests, func(t *running) bool { return t.pkg == e.Package && t.test == e.Test })
	if i < 0 {
		i, p.tests = len(p.tests), append(p.tests, &running{pkg: e.Package, test: e.Test})
	}
	t, r := p.tests[i], result{Package: e.Package, Test: e.Test}
	switch e.Action {
	case "pass":
	case "skip":
		r.Skipped, r.Reason = true, lastMessage(t.output.String())
	case "fail":
		p.print(t)
	default:
		if !progress.MatchString(e.Output) {
			t.output.WriteString(e.Output)
		}
		return nil
	}
	p.tests = slices.Delete(p.tests, i, i+1)
	return p.results.Encode(r)
}

// flush prints and forgets the running tests that match.
func (p *printer) flush(match func(*running) bool) {
	for _, t := range p.tests {
		if match(t) {
			p.print(t)
		}
	}
	p.tests = slices.DeleteFunc(p.tests, match)
}

func (p *printer) print(t *running) {
	if !p.verbose && t.output.Len() > 0 {
		fmt.Fprintf(p.out, "=== %s %s\n%s", t.pkg, t.test, t.output.String())
	}
}

var (
	progress = regexp.MustCompile(`^=== (RUN|PAUSE|CONT|NAME) `)
	// A message of t.Log or t.Skip: its position, its first line, and further lines that are indented deeper.
	message = regexp.MustCompile(`(?m)^    \S+\.go:\d+: (.*(?:\n        .*)*)`)
)

// lastMessage returns the last message in a test's output on one line. In a skipped test that is the reason.
func lastMessage(output string) string {
	all := message.FindAllStringSubmatch(output, -1)
	if len(all) == 0 {
		return ""
	}
	return strings.Join(strings.Fields(all[len(all)-1][1]), " ")
}
