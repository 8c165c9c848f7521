package clitest

import (
	"io"
	"os"
	"testing"

	"muster/internal/linux"
)

// OpenTerminal makes a pseudo terminal: what is typed into one end and seen
// there, and the other end, which programs take for a terminal (pty(7)).
func OpenTerminal(t *testing.T) (viewer, terminal *os.File) {
	t.Helper()
	viewer, terminal, err := linux.OpenTerminal()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close(); viewer.Close() })
	return viewer, terminal
}

// WatchTerminal collects what the viewer sees until the terminal is closed.
func WatchTerminal(t *testing.T, viewer, terminal *os.File) *Buffer {
	t.Helper()
	seen, done := new(Buffer), make(chan struct{})
	go func() { defer close(done); _, _ = io.Copy(seen, viewer) }()
	t.Cleanup(func() { terminal.Close(); <-done })
	return seen
}
