package clitest

import (
	"fmt"
	"io"
	"os"
	"testing"

	"golang.org/x/sys/unix"
)

// OpenTerminal makes a pseudo terminal: what is typed into one end and seen
// there, and the other end, which programs take for a terminal (pty(7)).
func OpenTerminal(t *testing.T) (viewer, terminal *os.File) {
	t.Helper()
	viewer, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { viewer.Close() })
	number, err := unix.IoctlGetInt(int(viewer.Fd()), unix.TIOCGPTN)
	if err == nil {
		err = unix.IoctlSetPointerInt(int(viewer.Fd()), unix.TIOCSPTLCK, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { terminal.Close() })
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
