package reboot

import (
	"context"
	"errors"
	"io"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/poll"
	"muster/internal/linux"
)

// terminal is a pseudo terminal for the owner's command. It follows the owner's terminal, so that apt can show its
// progress and ask its questions, but it stays open when that one hangs up.
type terminal struct {
	master, slave *os.File
	owner         *os.File
	settings      *term.State // of the owner's terminal, before it was made raw
	interrupted   bool        // the owner has pressed Ctrl-C; read it after close

	stop      context.CancelFunc
	following sync.WaitGroup
}

// inForeground reports whether the stream is a terminal that this process may read without being stopped.
func inForeground(stream io.Reader) bool {
	f, ok := stream.(*os.File)
	if !ok {
		return false
	}
	group, err := unix.IoctlGetInt(int(f.Fd()), unix.TIOCGPGRP)
	return err == nil && group == syscall.Getpgrp()
}

// openTerminal copies the settings of the owner's terminal, and makes that raw. The caller closes master and slave.
func openTerminal(owner *os.File) (*terminal, error) {
	master, slave, err := linux.OpenTerminal()
	if err != nil {
		return nil, err
	}
	t := &terminal{master: master, slave: slave, owner: owner}
	if t.settings, err = term.MakeRaw(int(owner.Fd())); err != nil {
		return nil, errors.Join(err, master.Close(), slave.Close())
	}
	_ = term.Restore(int(slave.Fd()), t.settings) // the kernel's defaults also work
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	linux.CopyTerminalSize(master, owner)

	ctx, stop := context.WithCancel(context.Background())
	t.stop = stop
	t.following.Go(func() { t.passKeys(ctx) })
	t.following.Go(func() {
		defer signal.Stop(resized)
		for {
			select {
			case <-resized:
				linux.CopyTerminalSize(master, owner)
			case <-ctx.Done():
				return
			}
		}
	})
	return t, nil
}

// passKeys passes on what the owner types. After a hang-up it presses Ctrl-D again and again, so that a question fails
// as it does on a closed terminal, and does not keep the rollout lock for ever.
func (t *terminal) passKeys(ctx context.Context) {
	const ctrlD = "\x04"
	_, _ = io.Copy(t, cli.ContextReader(ctx, t.owner))
	linux.ResumeOutput(t.master) // nobody is left to press Ctrl-Q
	for range poll.Every(ctx, time.Second) {
		_, _ = t.master.WriteString(ctrlD)
	}
}

// Write types keys. Ctrl-C now reaches only the command, but the board must stay up even if that exits with 0.
func (t *terminal) Write(keys []byte) (int, error) {
	if linux.Interrupts(t.master, keys) {
		t.interrupted = true
	}
	return t.master.Write(keys)
}

// close gives the owner's terminal back as it was.
func (t *terminal) close() {
	t.stop()
	_ = t.master.SetWriteDeadline(time.Now()) // the command may have left its input unread
	t.following.Wait()
	_ = term.Restore(int(t.owner.Fd()), t.settings) // fails after a hang-up
}
