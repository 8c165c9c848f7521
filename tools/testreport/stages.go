package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// stage is a line of the file "stages" in a directory of records: a make target that ended.
type stage struct {
	Name    string `json:"name"`
	Note    string `json:"note,omitempty"`
	Seconds int    `json:"seconds"`
	Passed  bool   `json:"passed"`
}

// stager makes targets one after the other. Several may share a directory of records.
type stager struct {
	make, records, note string
	// tree is the fingerprint that a release check began with. With it, stages that have passed are left out, a failure
	// stops no other stage, and each stage writes to a log of its own.
	tree string
	out  io.Writer
}

var errInterrupted = errors.New("interrupted")

func runStages(ctx context.Context, args []string, out io.Writer) error {
	s, flags := stager{out: out}, flag.NewFlagSet("stages", flag.ContinueOnError)
	flags.StringVar(&s.make, "make", "make", "the make program")
	flags.StringVar(&s.note, "note", "", "a remark on these stages in the table")
	flags.StringVar(&s.tree, "tree", "", "what `testreport tree` printed when the release check began")
	if err := flags.Parse(args); err != nil || flags.NArg() == 0 {
		return errors.Join(err, errUsage)
	}
	s.records = flags.Arg(0)
	for _, name := range flags.Args()[1:] {
		var err error
		switch {
		case pretending():
			err = s.command(name).Run()
		case s.tree == "":
			err = s.require(ctx, name)
		default:
			err = s.once(ctx, name)
		}
		if err != nil {
			return fmt.Errorf("make %s: %w", name, err)
		}
	}
	return nil
}

// pretending reports whether make has -n, -t, -q or -i, with which its success proves nothing.
func pretending() bool {
	letters, _, _ := strings.Cut(os.Getenv("MAKEFLAGS"), " ")
	return !strings.HasPrefix(letters, "-") && !strings.Contains(letters, "=") && strings.ContainsAny(letters, "ntqi")
}

func (s stager) command(name string) *exec.Cmd {
	cmd := exec.Command(s.make, "--no-print-directory", name, "RESULTS="+filepath.Join(s.records, "results"))
	cmd.Stdout, cmd.Stderr = s.out, os.Stderr
	return cmd
}

// require makes a stage, and fails with it.
func (s stager) require(ctx context.Context, name string) error {
	ended, err := s.measure(ctx, name, s.command(name))
	if err == nil {
		err = s.record(ended)
	}
	if err != nil || ended.Passed {
		return err
	}
	return printTable(s.records, nil, s.out)
}

// once makes a stage unless it has passed. A stage that fails is no error: the table has it.
func (s stager) once(ctx context.Context, name string) error {
	before, _, err := readStages(s.records)
	if err != nil {
		return err
	}
	if before[name].Passed {
		fmt.Fprintf(s.out, "%s: has passed for this tree\n", name)
		return nil
	}
	if err := s.checkTree(); err != nil {
		return err
	}
	log, err := os.Create(logOf(s.records, name))
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintf(s.out, "%s: began at %s; see %s\n", name, time.Now().Format("15:04"), log.Name())
	cmd := s.command(name)
	cmd.Stdout, cmd.Stderr = log, log
	ended, err := s.measure(ctx, name, cmd)
	if err != nil {
		return err
	}
	if err := s.checkTree(); err != nil {
		return err
	}
	fmt.Fprintf(s.out, "%s: %s after %s\n", name, ended.verdict(), ended.duration())
	return s.record(ended)
}

func (s stager) checkTree() error {
	now, err := fingerprint()
	if err == nil && now != s.tree {
		err = errors.New("the working tree has changed during the check; undo the change to go on, or check the new tree")
	}
	return err
}

// measure runs a stage to its end. Ctrl-C reaches the stage too, which needs time to remove its boards.
func (s stager) measure(ctx context.Context, name string, cmd *exec.Cmd) (stage, error) {
	if ctx.Err() != nil {
		return stage{}, errInterrupted
	}
	began := time.Now()
	err := cmd.Run()
	if cmd.ProcessState == nil {
		return stage{}, err
	}
	took := time.Since(began).Round(time.Second)
	if err != nil && interrupted(ctx, cmd.ProcessState) {
		return stage{}, errInterrupted
	}
	return stage{Name: name, Note: s.note, Seconds: int(took.Seconds()), Passed: err == nil}, nil
}

// interrupted reports whether a signal explains a failure. make may exit with a plain error on Ctrl-C, before this
// process has seen the signal.
func interrupted(ctx context.Context, ended *os.ProcessState) bool {
	if status, ok := ended.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return true
	}
	select {
	case <-ctx.Done():
		return true
	case <-time.After(time.Second):
		return false
	}
}

func (s stager) record(ended stage) error {
	file, err := os.OpenFile(filepath.Join(s.records, "stages"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(json.NewEncoder(file).Encode(ended), file.Close())
}

func logOf(records, name string) string { return filepath.Join(records, name+".log") }

// readStages returns the last result of each stage, and their names in the order of their first end.
func readStages(records string) (last map[string]stage, names []string, err error) {
	text, err := os.ReadFile(filepath.Join(records, "stages"))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, nil, err
	}
	last = map[string]stage{}
	for line := range strings.Lines(string(text)) {
		var s stage
		if json.Unmarshal([]byte(line), &s) != nil {
			continue // cut short by a crash, so its stage runs again
		}
		if _, known := last[s.Name]; !known {
			names = append(names, s.Name)
		}
		last[s.Name] = s
	}
	return last, names, nil
}

func (s stage) verdict() string {
	switch {
	case s.Passed:
		return "passed"
	case s.Name == "":
		return "not run"
	}
	return "FAILED"
}

func (s stage) duration() string { return fmt.Sprintf("%d:%02d", s.Seconds/60, s.Seconds%60) }

// printTable prints the named stages, or else all that ended. It fails unless they all passed.
func printTable(records string, names []string, out io.Writer) error {
	last, ended, err := readStages(records)
	if err != nil {
		return err
	}
	if len(names) == 0 {
		names = ended
	}
	const row = "%-15s %-8s %7s  %s"
	line := func(name, verdict, took, note string) {
		fmt.Fprintln(out, strings.TrimRight(fmt.Sprintf(row, name, verdict, took, note), " "))
	}
	line("stage", "result", "min:s", "")
	var open []string
	for _, name := range names {
		s, ran := last[name]
		took, log := "", ""
		if ran {
			took = s.duration()
		}
		if !s.Passed {
			open = append(open, name)
			if _, err := os.Stat(logOf(records, name)); err == nil {
				log = logOf(records, name)
			}
		}
		line(name, s.verdict(), took, cmp.Or(log, s.Note))
	}
	var sum stage
	for _, name := range names {
		if last[name].Note == "" {
			sum.Seconds += last[name].Seconds
		}
	}
	line("in all", "", sum.duration(), "without the stages that ran beside others")
	if len(open) > 0 {
		return fmt.Errorf("not passed: %s", strings.Join(open, ", "))
	}
	return nil
}

// summarize ends a run: the skipped tests, then the table.
func summarize(records string, names []string, out io.Writer) error {
	if err := skipped(filepath.Join(records, "results"), out); err != nil && !errors.Is(err, fs.ErrNotExist) {
		fmt.Fprintln(out, "The skipped tests cannot be listed:", err)
	}
	fmt.Fprintln(out)
	return printTable(records, names, out)
}
