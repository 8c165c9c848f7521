package main

import (
	"strings"
	"testing"

	"muster/agent/control"
)

// TestWait: a script goes on at once where all is well, and learns what is missing where it is not.
func TestWait(t *testing.T) {
	for _, tt := range []struct {
		what  string // --for, and --timeout unless that is 300ms
		shows []control.Status
		code  int
		err   string
	}{
		{"quorum", []control.Status{damaged(), healthy()}, exitDone, ""},
		{"quorum", []control.Status{damaged()}, exitTimeout, "agent: wait: no quorum after 300ms: writes have " +
			"stopped until machine-2 or machine-3 is back; on this board: the data directory"},
		{"quorum", []control.Status{quotaReached()}, exitDone, "warning: writes have stopped: the database has reached"},
		{"writes", []control.Status{quotaReached()}, exitTimeout, "no writes after 300ms: writes have stopped: the database"},
		{"writes 1m", []control.Status{damaged(), quotaReached(), healthy()}, exitDone, ""},
		{"place", []control.Status{healthy()}, exitDone, ""},
		{"place", []control.Status{damaged()}, exitTimeout, "no place after 300ms"},
		{"peers=1", []control.Status{healthy()}, exitDone, ""},
		{"peers=99", []control.Status{healthy()}, exitTimeout, "no peers=99 after 300ms"},
		{"peers=0", nil, exitUsage, "accepted: quorum, writes, place, or peers="},
		{"leader", nil, exitUsage, "--for leader"},
		{"quorum", nil, exitTimeout, "no agent answered for 300ms"},
		{"quorum infinity", []control.Status{damaged(), healthy()}, exitDone, ""},
		{"quorum 0s", nil, exitUsage, "--timeout 0s: must be above 0"},
		{"quorum ever", nil, exitUsage, `invalid duration "ever"`},
	} {
		a := newTestApp(t)
		if tt.shows != nil {
			serveFake(t, a.runDir, &fakeAgent{status: tt.shows})
		}
		what, timeout, given := strings.Cut(tt.what, " ")
		if !given {
			timeout = "300ms"
		}
		code, out, errs := a.do(t, "wait", "--for", what, "--timeout", timeout)
		if code != tt.code || out != "" || !strings.Contains(errs, tt.err) || tt.err == "" && errs != "" {
			t.Errorf("%s: exit %d, want %d: %q, %q", tt.what, code, tt.code, out, errs)
		}
	}
}
