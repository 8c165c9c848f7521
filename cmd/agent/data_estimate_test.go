package main

import (
	"strings"
	"testing"

	"muster/agent/control"
)

func TestPromptsEstimateLongOperations(t *testing.T) {
	for want, got := range map[string]string{
		"about 3 minutes":    deleteOptions{prefix: "logs/"}.question(3 * deletedPerMinute),
		"about 2 minutes":    recoveryEstimate(control.Heir{Snapshot: &control.Snapshot{Size: 2 * recoveredBytesPerMinute}}),
		"less than a minute": recoveryEstimate(control.Heir{}),
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q lacks %q", got, want)
		}
	}
	if got := (deleteOptions{prefix: "logs/"}).question(3); strings.Contains(got, "minute") {
		t.Errorf("three keys need no estimate: %q", got)
	}
}
