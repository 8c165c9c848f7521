package diagnosis

import (
	"encoding/json"
	"slices"
	"strings"
	"syscall"
	"testing"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/internal/testtier"
)

// TestCrashes_AreReported ends a standby's agent in several ways, of which only the crashes are warned of.
func TestCrashes_AreReported(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1})
	standby := c.Standbys[0]
	f.StopAgent(standby)
	agent := f.Start(standby)
	restartAfter := func(end func()) {
		t.Helper()
		f.Await("the standby is there", f.Boards(), outside.Settled(1, 1))
		end()
		<-agent.Done()
		agent = f.Start(standby)
	}
	signal := func(s syscall.Signal) func() { return func() { fleet.Signal(t, agent.PID(), s) } }

	for _, end := range []func(){standby.PowerCut, signal(syscall.SIGKILL), signal(syscall.SIGTERM), signal(syscall.SIGKILL)} {
		restartAfter(end)
	}
	for _, b := range f.Boards() {
		f.AwaitAnswer(b, "status", 0, "All is well")
	}
	restartAfter(signal(syscall.SIGABRT))
	for _, b := range f.Boards() {
		t.Log(f.AwaitAnswer(b, "status", 0, "keeps crashing", "agent logs --previous"))
		t.Log(f.AwaitAnswer(b, "doctor", 1, "crashed 3 times"))
	}
	diagnosis.Await(f, "only the crashes are broken", f.Boards(), diagnosis.Blames(standby, "agent/crashes"),
		diagnosis.Count("broken", 1))

	want := []string{"", "clean", "power", "signal", "clean", "signal", "signal"}
	if got := endings(f, standby); !slices.Equal(got, want) {
		t.Errorf("the runs ended by %q, want %q", got, want)
	}
	if output, err := standby.ReadFile(fleet.StateDir + "crash.log"); !strings.HasPrefix(string(output), "SIGABRT") {
		t.Errorf("%v, the crash's output is %.200q", err, output)
	}
}

// endings returns the cause of each event "started".
func endings(f *fleet.Fleet, b *boards.Board) (causes []string) {
	var events []struct{ Name, Cause string }
	if err := json.Unmarshal([]byte(f.Must(b, "agent", "events", "-o", "json")), &events); err != nil {
		f.T.Fatal(err)
	}
	for _, e := range events {
		if e.Name == "started" {
			causes = append(causes, e.Cause)
		}
	}
	return causes
}
