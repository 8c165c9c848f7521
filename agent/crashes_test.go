package agent

import (
	"fmt"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/agent/internal/crashes"
)

// The hint of the warning promises that a bug report, which has the events, has the stack of a panic.
func TestEventsKeepEachStackOfACrashLoopOnce(t *testing.T) {
	var events []control.Event
	for run, c := range []struct {
		ending   crashes.Ending
		frame    string
		expired  bool // the log has dropped the earlier events
		hasStack bool
	}{
		{ending: crashes.Signal},
		{ending: crashes.Panic, frame: "main.put", hasStack: true},
		{ending: crashes.Panic, frame: "main.put"},
		{ending: crashes.Panic, frame: "main.get", hasStack: true},
		{ending: crashes.Panic, frame: "main.get", expired: true, hasStack: true},
	} {
		if c.expired {
			events = nil
		}
		output := fmt.Sprintf("panic: no\n\ngoroutine 9 [running]:\n%s()\n\tmain.go:9\n"+
			"created by main.serve in goroutine %d\n\tmain.go:3\n", c.frame, run)
		e := startedEvent("1", crashes.Previous{Ending: c.ending, Output: output, Crashes: run + 1}, events)
		if (e.Stack != "") != c.hasStack || c.hasStack && !strings.HasPrefix(e.Stack, c.frame) {
			t.Errorf("run %d has the stack %q", run, e.Stack)
		}
		events = append(events, e)
	}
}
