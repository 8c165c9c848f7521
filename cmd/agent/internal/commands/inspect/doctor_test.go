package inspect

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/wording"
)

func ailing() control.Reports {
	return control.Reports{Cluster: "lab", From: "pi-1", GoneVoters: []string{"pi-4"}, Gone: []string{"pi-4"},
		Boards: []control.Report{
			{Board: "a", Name: "pi-1", Blocked: []control.Blocked{{Board: "b", Port: 2380, Loss: "tcp"}}},
			{Board: "b", Name: "pi-2", Ahead: -600, Disk: &control.Disk{P50: 3, P99: 12}, Room: new(int64(3 << 30))},
			{Board: "c", Name: "pi-3", Blocked: []control.Blocked{{Board: "b", Port: 2380, Loss: "tcp"}},
				Warnings: []problem.Problem{
					{ID: "disk/slow", Grade: problem.Weak, Fault: "this board's disk is slow", Remedy: problem.Note("use a better card")}}},
		}}
}

func TestDoctor(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{BoardReports: ailing()})
	code, out, errs := a.Do(t, "doctor")
	if code != exit.Failed || errs != "" {
		t.Errorf("exit %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "doctor.txt", out)
	if _, both, _ := a.Do(t, "doctor", "-v"); strings.Contains(out, "\nok ") || strings.Count(both, "\nok ") != 2 {
		t.Errorf("want the two checks that passed only with -v:\n%s", both)
	}

	a = newTestApp(t)
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{BoardReports: control.Reports{From: "pi-1", Boards: []control.Report{{Name: "pi-1"}}}})
	code, out, _ = a.Do(t, "doctor", "-o", "json")
	var d diagnosis
	if err := json.Unmarshal([]byte(out), &d); err != nil || code != exit.Done || len(d.Findings) == 0 {
		t.Errorf("exit %d, %v: %s", code, err, out)
	}
}

func TestDoctorWaitsForAnAgentThatRestarts(t *testing.T) {
	a := newTestApp(t)
	control.AnnounceRestart(a.RunDir)
	done := make(chan int)
	go func() { done <- a.Run(t.Context(), []string{"doctor"}) }()
	select {
	case code := <-done:
		t.Fatalf("exit %d before the agent is back:\n%s", code, a.Out)
	case <-time.After(300 * time.Millisecond):
	}
	agenttest.Serve(t, a.RunDir,
		&agenttest.Agent{BoardReports: control.Reports{From: "pi-1", Boards: []control.Report{{Name: "pi-1"}}}})
	if code := <-done; code != exit.Done {
		t.Errorf("exit %d:\n%s", code, a.Out)
	}
}

// TestDoctorWithoutAnAgent says what keeps this board from taking part.
func TestDoctorWithoutAnAgent(t *testing.T) {
	a := newTestApp(t)
	code, out, _ := a.Do(t, "doctor")
	if code != exit.Failed || !strings.Contains(out, "agent on this board does not respond") ||
		!strings.Contains(out, "there is no profile") {
		t.Errorf("exit %d\n%s", code, out)
	}
}

// No line passes 80 columns unless it is one command, and no command is split.
func TestDoctorKeepsCommandsWhole(t *testing.T) {
	const fits = "agent cert issue kitchen-display --out kitchen-display-new --days 9 --gateway"
	const long = "agent cert issue the-kitchen-display --out the-kitchen-display-new --days 365 --gateway"
	text := diagnosisText(diagnosis{Cluster: strings.Repeat("lab", 18), From: "raspberrypi-kitchen", Boards: 6,
		Findings: []doctor.Finding{{Grade: problem.Unknown, Fault: strings.Repeat("word ", 30) + "end",
			Remedy: problem.Hint(strings.Join([]string{
				"on pi-2:  " + fits, "on pi-2:  " + long, "on pi-2:  agent explain", "if it is blocked:  " + fits,
				strings.Repeat("word ", 12) + "`agent recover --check` shows it"}, "\n"))}}}, false,
		wording.Reader{}, false)
	for line := range strings.Lines(text) {
		if line = strings.TrimSuffix(line, "\n"); len(line) > 80 && line != long {
			t.Errorf("%d columns: %s", len(line), line)
		}
	}
	for _, want := range []string{" " + fits + "\n", "\n" + long + "\n", "on pi-2:  agent explain\n",
		"if it is blocked:\n   " + fits + "\n", "`agent recover --check`", "1 unknown"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}
