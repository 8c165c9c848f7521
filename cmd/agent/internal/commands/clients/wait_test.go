package clients

import (
	"strings"
	"testing"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/exit"
)

// TestWait: a script goes on at once where all is well, and learns what is missing where it is not.
func TestWait(t *testing.T) {
	for _, tt := range []struct {
		what  string // --for, and --timeout unless that is 300ms
		shows []control.Status
		code  int
		err   string
	}{
		{"quorum", []control.Status{agenttest.Damaged(), agenttest.Healthy()}, exit.Done, ""},
		{"quorum", []control.Status{agenttest.Damaged()}, exit.Timeout,
			"agent: wait: timed out after 300ms: no quorum: writes have " +
				"stopped until machine-2 or machine-3 is back. In addition, the data directory"},
		{"quorum", []control.Status{agenttest.QuotaReached()}, exit.Done,
			"warning: writes have stopped: the database has reached"},
		{"writes", []control.Status{agenttest.QuotaReached()}, exit.Timeout,
			"timed out waiting for writes after 300ms: writes have stopped: the database"},
		{"writes 1m", []control.Status{agenttest.Damaged(), agenttest.QuotaReached(), agenttest.Healthy()}, exit.Done,
			""},
		{"place", []control.Status{agenttest.Healthy()}, exit.Done, ""},
		{"place", []control.Status{agenttest.Damaged()}, exit.Timeout, "timed out waiting for place after 300ms"},
		{"peers=1", []control.Status{agenttest.Healthy()}, exit.Done, ""},
		{"peers=99", []control.Status{agenttest.Healthy()}, exit.Timeout, "timed out waiting for peers=99 after 300ms"},
		{"peers=0", nil, exit.BadUsage, "use quorum, writes, place, or peers="},
		{"leader", nil, exit.BadUsage, "--for leader"},
		{"quorum", nil, exit.Timeout, "the agent did not respond within 300ms"},
		{"quorum infinity", []control.Status{agenttest.Damaged(), agenttest.Healthy()}, exit.Done, ""},
		{"quorum 0s", nil, exit.BadUsage, "--timeout 0s: must be greater than 0"},
		{"quorum ever", nil, exit.BadUsage, `invalid duration "ever"`},
	} {
		a := newTestApp(t)
		if tt.shows != nil {
			agenttest.Serve(t, a.RunDir, &agenttest.Agent{Statuses: tt.shows})
		}
		what, timeout, given := strings.Cut(tt.what, " ")
		if !given {
			timeout = "300ms"
		}
		code, out, errs := a.Do(t, "wait", "--for", what, "--timeout", timeout)
		if code != tt.code || out != "" || !strings.Contains(errs, tt.err) || tt.err == "" && errs != "" {
			t.Errorf("%s: exit %d, want %d: %q, %q", tt.what, code, tt.code, out, errs)
		}
	}
}
