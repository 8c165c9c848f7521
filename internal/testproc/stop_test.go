package testproc

import (
	"errors"
	"os/exec"
	"slices"
	"syscall"
	"testing"
)

func TestStop(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	pid := cmd.Process.Pid
	// A single signal may take effect before the test looks.
	for range 100 {
		if Stopped(pid) {
			t.Fatal("a running process counts as stopped")
		}
		if err := Stop(pid); err != nil {
			t.Fatal(err)
		}
		if states := ThreadStates(pid); !slices.Equal(states, []string{"T"}) {
			t.Fatalf("after Stop, the threads are in the states %v", states)
		}
		if err := cmd.Process.Signal(syscall.SIGCONT); err != nil {
			t.Fatal(err)
		}
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait() // it reports the kill
	if err := Stop(pid); !errors.Is(err, syscall.ESRCH) {
		t.Errorf("stopping a process that has exited: %v", err)
	}
}
