package laptop

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"testing"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/terminal"
)

// TestLaptop_Logs finds out why a board has crashed, although the laptop can reach only the other one.
func TestLaptop_Logs(t *testing.T) {
	f := fleet.New(t, 3)
	on := f.Pick(1, 2)
	p, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 2, Voters: 1}, on...)
	laptop, b := terminal.NewLaptop(f, f.Board(3), p), c.Leader
	logs := "agent logs $P --board " + f.BoardNameOf(b)
	id := f.Await("both answer", f.Pick(b.Index), outside.SeesAlive(2))[0].Board.ID
	var everything strings.Builder
	await := func(script string, code int, want ...string) (out string) {
		t.Helper()
		f.Eventually(script, func(ctx context.Context) error {
			stdout, stderr, got := laptop.Exec(ctx, "sh", "-c", ownerEnv+script)
			out = stdout + stderr
			for _, words := range append(want, "") {
				if got != code || !strings.Contains(out, words) {
					return fmt.Errorf("exit code %d, want %d and %q:\n%s", got, code, words, out)
				}
			}
			return nil
		})
		everything.WriteString(out)
		return out
	}
	await(logs, 0, "agent started", "board="+id)
	await(logs+" --previous", 0, "there is no log of a previous run")
	if out := await("agent logs $P --board 10.77.0.99", 3, "no board with that name"); strings.Contains(out, "agent started") {
		t.Errorf("another board has stood in:\n%s", out)
	}

	f.StopAgent(b)
	agent := b.Start("join", "--profile", fleet.ProfilePath, "--foreground", "--log-level", "debug")
	f.Await("the board is back", on, outside.Settled(1, 1))
	f.Board(3).FilterOutput("ip daddr " + b.Address() + " reject")
	f.Board(3).StartCommand("sh", "-c", ownerEnv+logs+" -f -o json >followed 2>follow.err")
	await("cat follow.err followed", 0, `"level":"debug"`)

	// etcd logs a request that it cannot apply, with its key.
	f.Etcdctl(b, "put", "MARKED-key", "MARKED-value")
	b.Run(t.Context(), "etcdctl", "put", "--lease=1234", "MARKED-key", "MARKED-value")
	await(logs, 0, "failed to apply request")
	if !strings.Contains(b.Log(), "MARKED-key") {
		t.Error("etcd has not logged the key")
	}
	fleet.Signal(t, fleet.Etcds(b)[0], syscall.SIGABRT)
	await(logs, 0, "stack trace of the etcd crash", "etcd exited unexpectedly")

	for _, crash := range []struct {
		signal syscall.Signal
		want   []string
	}{
		{syscall.SIGABRT, []string{"SIGABRT: abort", "goroutine "}},
		{syscall.SIGKILL, []string{"such as SIGKILL", "the last 2 runs have failed", "SIGABRT: abort"}},
	} {
		f.Await("the board works", on, outside.Settled(1, 1))
		fleet.Signal(t, agent.PID(), crash.signal)
		<-agent.Done()
		if out := f.Must(b, "agent", "logs"); !strings.Contains(out, crash.want[0]) {
			t.Errorf("while the agent is down, the log lacks %q:\n%s", crash.want[0], out)
		}
		agent = f.Start(b)
		t.Logf("%.1500s", await(logs+" --previous", 0, crash.want...))
	}
	await("agent report $P - | tar -xzO --wildcards '*/previous.jsonl'", 0, "such as SIGKILL")

	await(`grep -c '"message":"agent started"' followed`, 0, "3")
	followed := await("cat followed", 0, "failed to apply request")
	for _, once := range []string{"SIGABRT: abort\\n", `"message":"the agent was killed by a signal`} {
		if n := strings.Count(followed, once); n != 1 {
			t.Errorf("the follower has printed %q %d times", once, n)
		}
	}
	everything.WriteString(f.Must(b, "sh", "-c", "cat /run/muster/logs/*"))
	for _, planted := range []string{"MARKED", strings.TrimPrefix(p.Secret, "mst1-"), "PRIVATE KEY"} {
		if i := strings.Index(everything.String(), planted); i >= 0 {
			t.Errorf("the log holds %.300s", everything.String()[max(0, i-200):])
		}
	}

	b.PowerCut()
	f.Start(b)
	t.Logf("%.1500s", await(logs+" --previous", 0, "A reboot", "SIGABRT: abort"))
}
