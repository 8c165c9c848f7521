package reboot

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"time"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/linux"
	"muster/internal/quote"
)

func (r *Reboot) commandLine() string {
	var line strings.Builder
	line.WriteString(quote.Shell(r.Command[0]))
	for _, arg := range r.Command[1:] {
		line.WriteString(" " + quote.Shell(arg))
	}
	return line.String()
}

// runCommand runs the owner's command to its end. An interruption is passed on, and never becomes a kill.
//
// A dropped ssh session is no interruption, because a dpkg that stops midway leaves the board broken. From here on,
// this process and the command ignore SIGHUP, as under nohup. That alone is not enough: apt, dpkg and their scripts
// also fail on a terminal or pipe that was closed. So the command's streams go through this process.
func (r *Reboot) runCommand(ctx context.Context) error {
	signal.Ignore(syscall.SIGHUP)
	// The command would inherit an ignored SIGPIPE, which breaks its pipelines.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	cmd := exec.CommandContext(ctx, r.Command[0], r.Command[1:]...)
	r.Attach(cmd)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	var streams relay
	err := streams.attach(cmd)
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		streams.close()
		return exit.New(exit.Failed, err, "nothing was changed")
	}
	r.changed = true
	err = cmd.Wait()
	streams.close()
	// The error is shown on other users' screens, so it leaves out the arguments, which may hold a password.
	switch {
	case ctx.Err() != nil, streams.terminal != nil && streams.terminal.interrupted:
		return fmt.Errorf("%s was interrupted", r.Command[0])
	case err != nil:
		return fmt.Errorf("%s failed: %w", r.Command[0], err)
	}
	// A power cut from here on counts as the reboot, so it must not take the command's work back.
	return r.Host.Flush()
}

// relay passes the command's output on to the owner, and discards it once the owner's end is closed.
type relay struct {
	terminal *terminal  // nil unless the owner is at one
	written  []*os.File // the command's ends
	copying  sync.WaitGroup
}

// attach replaces those of the command's streams that a hang-up could break. Call close even if it fails.
func (r *relay) attach(cmd *exec.Cmd) (err error) {
	stdout, stderr := cmd.Stdout, cmd.Stderr
	if inForeground(cmd.Stdin) {
		owner := cmd.Stdin.(*os.File)
		if r.terminal, err = openTerminal(owner); err != nil {
			return fmt.Errorf("cannot open a terminal for the command: %w", err)
		}
		var screen io.Writer = owner
		if output.IsTerminal(stdout) {
			screen = stdout
		} else {
			linux.ProcessOutput(owner) // for the rest of the pipeline, such as tee
		}
		r.copy(screen, r.terminal.master, r.terminal.slave)
		cmd.Stdin = r.terminal.slave
		cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	}
	if cmd.Stdout, err = r.leadTo(stdout); err != nil {
		return err
	}
	if sameFile(stdout, stderr) {
		cmd.Stderr = cmd.Stdout // which keeps the lines in order
		return nil
	}
	cmd.Stderr, err = r.leadTo(stderr)
	return err
}

// leadTo returns what the command writes to in place of one of the owner's streams.
func (r *relay) leadTo(owner io.Writer) (io.Writer, error) {
	if r.terminal != nil && output.IsTerminal(owner) {
		return r.terminal.slave, nil
	}
	if info := stat(owner); info != nil && info.Mode().IsRegular() {
		return owner, nil
	}
	read, written, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("cannot open a pipe for the command's output: %w", err)
	}
	r.copy(owner, read, written)
	return written, nil
}

func (r *relay) copy(owner io.Writer, read, written *os.File) {
	r.written = append(r.written, written)
	r.copying.Go(func() {
		defer read.Close()
		_, _ = io.Copy(lenientWriter{owner}, read)
	})
}

// outputPatience bounds the wait for the last output, which never ends if the command has left a daemon behind.
const outputPatience = 5 * time.Second

// close waits for the output of a command that has ended, and gives the owner's terminal back.
func (r *relay) close() {
	for _, f := range r.written {
		f.Close()
	}
	copied := make(chan struct{})
	go func() { r.copying.Wait(); close(copied) }()
	select {
	case <-copied:
	case <-time.After(outputPatience):
	}
	if r.terminal != nil {
		r.terminal.close()
	}
}

// lenientWriter drops what cannot be written.
type lenientWriter struct{ to io.Writer }

func (w lenientWriter) Write(p []byte) (int, error) {
	_, _ = w.to.Write(p)
	return len(p), nil
}

// stat returns nil if the stream is not an open file.
func stat(stream io.Writer) os.FileInfo {
	f, ok := stream.(*os.File)
	if !ok {
		return nil
	}
	info, _ := f.Stat()
	return info
}

func sameFile(a, b io.Writer) bool { return os.SameFile(stat(a), stat(b)) }
