package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"
)

// spareShare is the share of the processors' time that must be unused for the queue to start more than its least.
const spareShare = 0.15

// queue runs scenarios beside each other. Most of them wait most of the time, and a few take a whole core, so a fixed
// number would either waste the machine or overload it.
type queue struct {
	least, most int // at a time
	// spare reports, from time to time, that the machine has had time to spare.
	spare <-chan struct{}
	start func(scenario) outcome
}

// outcome is what became of a scenario.
type outcome struct {
	scenario
	took    time.Duration
	cached  bool
	output  bytes.Buffer
	results bytes.Buffer
	err     error
}

// run runs each scenario once, and never repeats one that failed: a busy machine has exposed real faults. After the end
// of ctx it only waits for those that are running.
func (q queue) run(ctx context.Context, waiting []scenario, ended func(*outcome)) {
	done, running := make(chan *outcome), 0
	admit := func(limit int) bool {
		if running >= limit || len(waiting) == 0 || ctx.Err() != nil {
			return false
		}
		next := waiting[0]
		waiting, running = waiting[1:], running+1
		go func() {
			o := q.start(next)
			done <- &o
		}()
		return true
	}
	for {
		for admit(q.least) {
		}
		if running == 0 {
			return
		}
		select {
		case o := <-done:
			running--
			ended(o)
		case <-q.spare:
			admit(q.most)
		}
	}
}

// report prints each outcome as it comes, and the sum at the end.
type report struct {
	out            io.Writer
	verbose        bool
	passed, cached int
	failed         []string
	results        bytes.Buffer
}

func (r *report) add(o *outcome) {
	r.results.Write(o.results.Bytes())
	switch {
	case errors.Is(o.err, errNothingRan): // it was skipped, and is listed at the end
		return
	case o.err != nil:
		r.failed = append(r.failed, o.String())
		fmt.Fprintf(r.out, "%sFAIL  %4.0fs  %s\n", &o.output, o.took.Seconds(), o.scenario)
		return
	case r.verbose:
		fmt.Fprint(r.out, &o.output)
	}
	if r.passed++; o.cached {
		r.cached++
	} else {
		fmt.Fprintf(r.out, "ok    %4.0fs  %s\n", o.took.Seconds(), o.scenario)
	}
}

func (r *report) end() error {
	err := listSkipped(&r.results, r.out)
	fmt.Fprintf(r.out, "\nScenarios: %d passed (%d of them in an earlier run), %d failed\n", r.passed, r.cached, len(r.failed))
	if len(r.failed) > 0 {
		return fmt.Errorf("these scenarios failed:\n    %s", strings.Join(r.failed, "\n    "))
	} else if r.passed == 0 {
		return errNothingRan
	}
	return err
}

// watchProcessors reports after each interval in which the processors were idle for spareShare of their time.
func watchProcessors(ctx context.Context, interval time.Duration) <-chan struct{} {
	spare := make(chan struct{}, 1)
	go func() {
		idle, all := processorTime()
		for ctx.Err() == nil {
			time.Sleep(interval)
			idleBefore, allBefore := idle, all
			if idle, all = processorTime(); idle-idleBefore > spareShare*(all-allBefore) {
				select {
				case spare <- struct{}{}:
				default:
				}
			}
		}
	}()
	return spare
}

// processorTime reads the first line of /proc/stat (proc_stat(5)). Without that file no time counts as idle.
func processorTime() (idle, all float64) {
	text, _ := os.ReadFile("/proc/stat")
	line, _, _ := strings.Cut(string(text), "\n")
	for column, field := range strings.Fields(line) {
		ticks, _ := strconv.ParseFloat(field, 64)
		if all += ticks; column == 4 {
			idle = ticks
		}
	}
	return idle, all
}
