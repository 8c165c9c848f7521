package api

import (
	"fmt"
	"os"
	"testing"
)

// In a container, the next agent has the process ID of the one that was killed.
func TestListenAtReplacesALeftover(t *testing.T) {
	t.Chdir(t.TempDir()) // a socket's path must be short
	if err := os.WriteFile(fmt.Sprintf(".agent.%d", os.Getpid()), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	l, err := listenAt("agent.sock", 0o660)
	if err != nil {
		t.Fatal(err)
	}
	l.Close()
}
