package start

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/demo"
	"muster/cmd/agent/internal/exit"
	"muster/internal/wording"
)

// demoProcess runs "agent demo" with stand-ins for boards.
type demoProcess struct {
	cmd    *exec.Cmd
	out    *bufio.Reader
	errs   *clitest.Buffer
	testID string
	tmp    string
}

func startDemo(t *testing.T, boards string, args ...string) *demoProcess {
	t.Helper()
	d := &demoProcess{testID: fmt.Sprintf("%d-%s", os.Getpid(), t.Name()), tmp: agenttest.ShortDir(t),
		errs: new(clitest.Buffer)}
	d.cmd = exec.Command(os.Args[0], append([]string{"demo"}, args...)...)
	d.cmd.Env = append(os.Environ(), clitest.FakeVariable+"="+d.testID, "FAKE_BOARDS="+boards, "TMPDIR="+d.tmp)
	d.cmd.Stderr = d.errs
	d.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	d.out = bufio.NewReader(out)
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if d.cmd.ProcessState == nil {
			_ = d.cmd.Process.Kill()
			_ = d.cmd.Wait()
		}
		clitest.Eventually(t, "the end of all boards", func() bool { return len(processesOf(d.testID)) == 0 })
	})
	return d
}

// end waits for the demo and sees that it left nothing behind.
func (d *demoProcess) end(t *testing.T, code int) {
	t.Helper()
	_, _ = untilLine(d.out, "\x00") // to the end
	_ = d.cmd.Wait()
	if got := d.cmd.ProcessState.ExitCode(); got != code {
		t.Errorf("exit %d, want %d: %s", got, code, d.errs)
	}
	if left := processesOf(d.testID); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
	if left, _ := os.ReadDir(d.tmp); len(left) > 0 {
		t.Errorf("files left behind: %v", left)
	}
}

func TestDemoExitAfterReady(t *testing.T) {
	d := startDemo(t, "", "--exit-after-ready")
	text, err := untilLine(d.out, "Cluster created in ")
	if err != nil || !strings.Contains(text, "3 voters, 1 standby, leader board-1") {
		t.Errorf("%v:\n%s", err, text)
	}
	d.end(t, exit.Done)
}

func TestDemoPrintsTheDashboardAndThenOnlyItsStory(t *testing.T) {
	d := startDemo(t, "")
	story := []string{"Dashboard: http://127.0.", "Starting 4 boards", "Cluster created", "Writing a key", "is now off",
		"work again", "Restored power", "rejoined", "Setting etcd.max_txn_ops", "All boards applied it",
		"Trying a bad setting", "rolled back", "No other board", "another terminal", "run status", "etcdctl put a b"}
	for i, want := range story {
		if line, err := d.out.ReadString('\n'); !strings.Contains(line, want) {
			t.Fatalf("line %d is %q, want %q: %v %s", i+1, line, want, err, d.errs)
		}
	}
	if err := d.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	d.end(t, exit.Done)
}

func TestDemoTourAndInterrupt(t *testing.T) {
	d := startDemo(t, "", "-v")
	text, err := untilLine(d.out, "etcdctl put a b")
	if err != nil {
		t.Fatalf("%v:\n%s%s", err, text, d.errs)
	}
	at := 0
	for _, want := range []string{"Dashboard: ", "board-1: starting", "board-1 is the leader", "Cluster created",
		"Writing a key through board-2, then cutting the power to board-1",
		"board-1, the leader, is now off", "board-2 is the leader",
		"Reads and writes work again", "The new leader is board-2",
		"Restored power to board-1", "board-1 rejoined", "s    board-4 takes 256 operations",
		"All boards applied it", "a bad setting", "failed on board-4", "rolled back automatically",
		"/board-1/run status"} {
		i := strings.Index(text, want)
		if i < 0 {
			t.Fatalf("never said: %s\n%s", want, text)
		}
		if want != "board-2 is the leader" &&
			want != "board-1: starting" { // seen by the poll, somewhere about there
			if i < at {
				t.Errorf("said too early: %s\n%s", want, text)
			}
			at = i
		}
	}
	if n := len(processesOf(d.testID)); n != 9 {
		t.Errorf("%d processes, want a demo and four boards of two: %q", n, processesOf(d.testID))
	}
	if err := d.cmd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	d.end(t, exit.Done)
}

func TestDemoBuriesOrphans(t *testing.T) {
	d := startDemo(t, "orphans", "--exit-after-ready")
	d.end(t, exit.Done)
}

func TestDemoBoardsEndWithAKilledDemo(t *testing.T) {
	d := startDemo(t, "")
	if text, err := untilLine(d.out, "Cluster created in "); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	if err := d.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = d.cmd.Wait()
	clitest.Eventually(t, "the end of all boards", func() bool { return len(processesOf(d.testID)) == 0 })
}

func TestDemoNotReadyShowsTheLogs(t *testing.T) {
	testID := fmt.Sprintf("%d-%s", os.Getpid(), t.Name())
	var a *clitest.Harness
	// A busy machine takes longer than a second to start a board that ends at once.
	patience := time.Second
	for ; patience < time.Minute; patience *= 2 {
		a = newTestApp(t)
		a.Environ = append(os.Environ(), clitest.FakeVariable+"="+testID, "FAKE_BOARDS=crash")
		a.Executable = os.Executable
		a.Now = time.Now
		o := demo.Options{Boards: 3, ExitAfterReady: true, Timeout: patience}
		f := a.Program().AsFailure("demo", groupOf(a).runDemo(t.Context(), o), true)
		if f.Code != exit.Timeout {
			t.Fatalf("code %d", f.Code)
		}
		if f.Print(a.Err, wording.Reader{}); strings.Contains(a.Err.String(), "board-2: exited") {
			break
		}
	}
	for _, want := range []string{"--- board-2: exited, -: exited unexpectedly: exit status 7\nthe card is damaged\n",
		"agent: demo: some boards have not joined the cluster after " + patience.String(), "  hint: "} {
		if !strings.Contains(a.Err.String(), want) {
			t.Errorf("lacks %q:\n%s", want, a.Err)
		}
	}
	if left := processesOf(testID); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}

func TestDemoOnATerminal(t *testing.T) {
	viewer, terminal := clitest.OpenTerminal(t)
	seen := clitest.WatchTerminal(t, viewer, terminal)
	a := newTestApp(t)
	testID := fmt.Sprintf("%d-%s", os.Getpid(), t.Name())
	a.Environ = append(os.Environ(), clitest.FakeVariable+"="+testID)
	a.Executable = os.Executable
	a.Stdin, a.Stdout = terminal, terminal
	done := make(chan int)
	go func() { done <- a.Run(t.Context(), []string{"demo"}) }()
	clitest.Eventually(t, "the end of the tour", func() bool {
		return strings.Contains(seen.String(), "in another terminal")
	})
	for _, step := range []struct{ key, want string }{
		{"2\n", "You cut the power to board-2"}, {"9\n", "is not a board number"}, {"2\n",
			"You restored power to board-2"},
	} {
		fmt.Fprint(viewer, step.key)
		clitest.Eventually(t, step.want, func() bool { return strings.Contains(seen.String(), step.want) })
	}
	fmt.Fprint(viewer, "q\n")
	if code := <-done; code != exit.Done {
		t.Errorf("exit %d: %s", code, a.Err)
	}
	if left := processesOf(testID); len(left) > 0 {
		t.Errorf("left behind: %q", left)
	}
}
