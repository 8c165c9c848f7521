package containers

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"muster/integration/boards"
	"muster/internal/testproc"
)

// stopProcess sends SIGSTOP to the process that has this ID on the board, and waits until it has stopped.
func stopProcess(t testing.TB, b *Board, pid string) {
	t.Helper()
	for _, onHost := range boards.InNamespaceOf(b.init()) {
		if pidInContainer(onHost) != pid {
			continue
		}
		if err := testproc.Stop(onHost); err != nil {
			t.Fatal(err)
		}
		return
	}
	t.Fatalf("board %d has no process %q", b.Index, pid)
}

// stopServiceProcesses sends SIGSTOP to all processes of a systemd service, and waits until they have stopped.
func stopServiceProcesses(t testing.TB, b *Board, service string) {
	t.Helper()
	processes := func() []int {
		return slices.DeleteFunc(boards.InNamespaceOf(b.init()), func(pid int) bool {
			cgroups, err := os.ReadFile(fmt.Sprintf("/proc/%d/cgroup", pid))
			return err != nil || !strings.Contains(string(cgroups), "/"+service+".service\n")
		})
	}
	if len(processes()) == 0 {
		t.Fatalf("%s has no process on board %d", service, b.Index)
	}
	if _, err := boards.Freeze(b.init(), processes); err != nil {
		t.Fatal(err)
	}
}
