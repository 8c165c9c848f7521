package doctor

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
)

// troublesIn returns the findings that are not ok in the JSON of some reports.
func troublesIn(t *testing.T, reports string) (all []string) {
	t.Helper()
	var r control.Reports
	if err := json.Unmarshal([]byte(strings.ReplaceAll(reports, "'", "`")), &r); err != nil {
		t.Fatal(err)
	}
	for _, f := range findings(r) {
		if f.Grade != problem.Fine {
			line := fmt.Sprintf("%s %s(%s) %v %s | %s", f.Grade, f.ID, f.Remedy.Cause, f.Boards, f.Fault, strings.Join(f.Remedy.Steps.Lines(), " | "))
			all = append(all, strings.ReplaceAll(line, "`", "'"))
		}
	}
	return all
}

func TestAKindOfALaterVersionIsGradedByItsFields(t *testing.T) {
	for _, c := range []struct{ name, first, second, want string }{
		{"weak", `"id":"fan","grade":"weak","cause":"fan/dust","fault":"the fan is slow; it hums","remedy":"clean it"`, "",
			"weak fan(fan/dust) [a] a: the fan is slow; it hums | clean it"},
		{"broken", `"id":"fan","grade":"broken","fault":"the fan has stopped"`, "",
			"broken fan() [a] a: the fan has stopped | "},
		{"a grade of a later version", `"id":"fan","grade":"burning","fault":"smoke"`, "", "broken fan() [a] a: smoke | "},
		{"an ID that begins like a known one", `"id":"port/page","grade":"weak","fault":"shut"`, "",
			"weak port/page() [a] a: shut | "},
		{"the fault of another board", `"id":"fan","grade":"weak","board":"2","fault":"b hums"`, "",
			"weak fan() [b] a: b hums | "},
		{"the cluster's, in two wordings", `"id":"heat","text":"warm","grade":"weak","scope":"cluster","fault":"warm"`,
			`"id":"heat","text":"hot","grade":"weak","scope":"cluster","fault":"hot"`, "weak heat() [] all boards report: warm | "},
		{"the same, with the graver grade second", `"id":"heat","grade":"weak","scope":"cluster","fault":"warm"`,
			`"id":"heat","grade":"broken","scope":"cluster","fault":"hot"`, "broken heat() [] all boards report: hot | "},
	} {
		if c.second != "" {
			c.second = "{" + c.second + "}"
		}
		got := troublesIn(t, `{"boards":[{"board":"1","name":"a","warnings":[{`+c.first+`}]},
			{"board":"2","name":"b","warnings":[`+c.second+`]}]}`)
		if !slices.Equal(got, []string{c.want}) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
