package inspect

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"time"

	"muster/agent/control"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/wording"
)

func someEvents() []control.Event {
	at := agenttest.Now.Add(-time.Hour)
	return []control.Event{
		{Number: 1, At: at, Kind: "agent", Name: "started", Text: "agent 1.2.3 started"},
		{Number: 2, At: at, Kind: "state", Name: "found/waiting", Text: "1 of 3 boards here",
			Hint: "switch on another"},
		{Number: 3, At: at, Kind: "warning", Name: "profiles", Text: "the profiles differ"},
	}
}

func TestEvents(t *testing.T) {
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{EventLog: someEvents()})
	code, out, errs := a.Do(t, "events")
	if code != exit.Done || errs != "" {
		t.Errorf("exit %d, stderr %q", code, errs)
	}
	clitest.Golden(t, "events.txt", out)

	a = newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{EventLog: someEvents()})
	code, out, _ = a.Do(t, "events", "-o", "json")
	var events []control.Event
	if err := json.Unmarshal([]byte(out), &events); err != nil || code != exit.Done || len(events) != 3 {
		t.Errorf("exit %d, %v, %d events", code, err, len(events))
	}
}

func TestEventsOfARollout(t *testing.T) {
	var events []control.Event
	for _, name := range []string{"checking", "passed", "going-back", "failed", "halted"} {
		events = append(events, control.Event{At: agenttest.Now, Kind: "rollout", Name: name})
	}
	a := newTestApp(t)
	for _, e := range events {
		if err := groupOf(a).printEvent(e); err != nil {
			t.Fatal(err)
		}
	}
	for _, want := range []string{"   rollout/checking ", "   rollout/passed ", " ! rollout/going-back ",
		" ! rollout/failed ", " ! rollout/halted "} {
		if !strings.Contains(a.Out.String(), want) {
			t.Errorf("lacks %q:\n%s", want, a.Out)
		}
	}
}

// TestEventsOfTheFleet are in one order, whatever the clocks of the boards say.
func TestEventsOfTheFleet(t *testing.T) {
	at := func(s int) time.Time { return agenttest.Now.Add(time.Duration(s) * time.Second) }
	r := control.Reports{Gone: []string{"pi-3"}, Boards: []control.Report{
		{Name: "pi-1", Events: []control.Event{{At: at(0), Text: "first"}, {At: at(2), Text: "third"}}},
		{Name: "machine-2", Ahead: 600, Events: []control.Event{{At: at(601), Text: "second"}}},
	}}
	a := newTestApp(t)
	agenttest.Serve(t, a.RunDir, &agenttest.Agent{BoardReports: r})
	code, out, _ := a.Do(t, "events", "--fleet")
	clitest.Golden(t, "events-fleet.txt", out)
	first, second, third := strings.Index(out, "first"), strings.Index(out, "second"), strings.Index(out, "third")
	if code != exit.Done || first < 0 || second < first || third < second || !strings.Contains(out, "pi-3") {
		t.Errorf("exit %d\n%s", code, out)
	}
}

// TestEventsFollow shows each event once, and one that comes later.
func TestEventsFollow(t *testing.T) {
	a := newTestApp(t)
	f := agenttest.Serve(t, a.RunDir, &agenttest.Agent{EventLog: someEvents()[:2]})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	done := make(chan int)
	go func() { done <- a.Run(ctx, []string{"events", "-f"}) }()
	clitest.Eventually(t, "what has happened",
		func() bool { return strings.Contains(a.Out.String(), "waiting to bootstrap") })
	f.Mu.Lock()
	f.EventLog = someEvents()
	f.Mu.Unlock()
	clitest.Eventually(t, "what happens next",
		func() bool { return strings.Contains(a.Out.String(), "the profiles differ") })
	cancel()
	if code := <-done; code != exit.Done || strings.Count(a.Out.String(), "\n") != 3 {
		t.Errorf("exit %d\n%s", code, a.Out)
	}
}

// Nothing in the sentence says that the command is for another board, so only the step can send it there.
func TestEventsShowTheirSteps(t *testing.T) {
	step := problem.Step{Text: "run `agent service start`", Board: "b2",
		Tags: string(problem.There)}.Running("agent service start")
	steps := problem.Steps{step}
	laptop := wording.Reader{Profile: "lab.yaml", Speaker: "pi-1",
		Boards: []wording.Board{{ID: "b1", Name: "pi-1", Address: "10.0.0.1"},
			{ID: "b2", Name: "pi-2", Address: "10.0.0.2"}}}
	for _, e := range []control.Event{
		{Kind: "state", Text: "an agent is down", Hint: step.Text, Steps: steps},
		{Kind: "warning", Text: "an agent is down; " + step.Text, Steps: steps},
	} {
		var out strings.Builder
		if err := (&Group{App: cli.New(nil, nil, &out, &out)}).printEventOf(laptop, "", e); err != nil {
			t.Fatal(err)
		}
		if got := out.String(); !strings.Contains(got, "ssh -t 10.0.0.2 sudo "+step.Command) ||
			strings.Count(got, step.Command) != 1 {
			t.Errorf("%s: want the command once, for pi-2; got %s", e.Kind, got)
		}
	}
}

func TestEventsInPlainWords(t *testing.T) {
	for want, e := range map[string]control.Event{
		"  running  ":        {Kind: "state", Name: "restart", Role: "voter"},
		"  cluster member  ": {Kind: "state", Name: "restart"},
		"  standing by  ":    {Kind: "state", Name: "found/plan-knows-me-not", Role: "standby"},
		"  writes: no  ":     {Kind: "writes", Name: "no"},
		"! step failed           list members: timed out\n": {Kind: "failure", Name: "restart/asked",
			Text: "list members: context deadline exceeded"},
	} {
		a := newTestApp(t)
		if err := groupOf(a).printEvent(e); err != nil || !strings.Contains(a.Out.String(), want) {
			t.Errorf("%q (%v) lacks %q", a.Out, err, want)
		}
	}
}

func TestEventsThatMentionACommandGiveNoAdvice(t *testing.T) {
	laptop := wording.Reader{Profile: "lab.yaml", Speaker: "pi-1",
		Boards: []wording.Board{{ID: "b1", Name: "pi-1", Address: "10.0.0.1"}}}
	for text, want := range map[string]string{
		"as a result of `agent join`, this board changed": "as a result of `agent join`, this board changed\n",
		"pi-2 was removed with `agent forget`":            "pi-2 was removed with `agent forget`\n",
		// events.jsonl may have a warning with its remedy, and without steps.
		"`agent adopt` failed; run `agent doctor`": "`agent adopt` failed; run `agent doctor`\n",
	} {
		var out strings.Builder
		g := &Group{App: cli.New(nil, nil, &out, &out)}
		if err := g.printEventOf(laptop, "", control.Event{Kind: "warning", Text: text}); err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(out.String(), want) {
			t.Errorf("got %q, want %q", out.String(), want)
		}
	}
}
