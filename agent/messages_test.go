package agent

import (
	"encoding/json"
	"testing"

	"muster/agent/control"
)

// TestReportsComeWithoutControlCharacters: a peer's report is printed on a terminal.
func TestReportsComeWithoutControlCharacters(t *testing.T) {
	hostile := "\x1b[2Jpi\u202e-2\u009b1m\n"
	sent, err := json.Marshal(consultMessage{Consult: consultAnswer, Number: 1<<63 + 1,
		Report: &control.Report{Name: hostile, Warnings: []control.Warning{{Text: hostile}},
			Events: []control.Event{{Number: 1<<63 + 1, Text: hostile}}}})
	if err != nil {
		t.Fatal(err)
	}
	var m consultMessage
	if err := json.Unmarshal(readable(sent), &m); err != nil {
		t.Fatal(err)
	}
	const clean = "[2Jpi-21m"
	if m.Number != 1<<63+1 || m.Report.Name != clean || m.Report.Warnings[0].Text != clean ||
		m.Report.Events[0].Text != clean || m.Report.Events[0].Number != 1<<63+1 {
		t.Errorf("%+v", m.Report)
	}
	if got := readable([]byte("no json")); string(got) != "no json" {
		t.Errorf("%q", got)
	}
}
