package via

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"time"
)

const (
	connectTime = 20 * time.Second
	// mostPrinted is how many bytes at the end of ssh's messages are read.
	mostPrinted = 16 << 10
)

// launcher starts ssh, and reports its process ID to the guard. ssh has to stay in the terminal's process group to ask
// for a password. It ignores that group's signals, because a command may need the connection to clean up after Ctrl-C.
const launcher = `trap '' INT QUIT HUP; echo $$ >&3; exec "$@" 3>&-`

// guard ends ssh and its proxy when its input ends, which happens however this process ends. A second line means that
// ssh has already ended. SIGTERM lets ssh restore the terminal during a prompt.
const guard = `read pid && ! read ended && { pkill -P "$pid"; kill "$pid"; kill -CONT "$pid"; }; rm -rf -- "$1"`

// process is one run of ssh. It ends with its context, or at the latest with this program.
type process struct {
	ssh   *exec.Cmd
	dir   string   // is private, and is removed at the end
	log   *os.File // ssh's standard error. Unlike a pipe, a file has a message as soon as ssh has written it
	guard *exec.Cmd
	alive *os.File // the guard's input
}

// newProcess prepares a run of ssh. The caller has to start it.
func newProcess(ctx context.Context, c Config) (*process, error) {
	program, err := exec.LookPath("ssh")
	if err != nil {
		return nil, &Error{Kind: ErrNoSSH, Host: c.Host, Detail: "it was not found"}
	}
	p := &process{ssh: exec.CommandContext(ctx, "/bin/sh", "-c", launcher, "sh", program)}
	if p.dir, err = socketDir(c.TempDir); err != nil {
		return nil, cannotStart(err)
	}
	// The file stays open for the failures that are explained after ssh has ended.
	if p.log, err = os.OpenFile(filepath.Join(p.dir, "log"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err == nil {
		err = p.startGuard()
	}
	if err != nil {
		os.RemoveAll(p.dir)
		return nil, cannotStart(err)
	}
	p.ssh.Env, p.ssh.Stderr, p.ssh.ExtraFiles = c.Environ, p.log, []*os.File{p.alive}
	p.ssh.Cancel, p.ssh.WaitDelay = p.alive.Close, 2*time.Second
	return p, nil
}

func cannotStart(err error) error { return fmt.Errorf("cannot start ssh: %w", err) }

// usableForSocket matches the directories that leave room in a socket's path, which has 104 bytes on macOS. They also
// have no characters that ssh would expand.
var usableForSocket = regexp.MustCompile(`^/[\w./-]{0,55}$`)

// socketDir makes a private directory, in /tmp if the preferred place will not do.
func socketDir(preferred string) (string, error) {
	const prefix = "muster-ssh-"
	if usableForSocket.MatchString(preferred) {
		if dir, err := os.MkdirTemp(preferred, prefix); err == nil {
			return dir, nil
		}
	}
	return os.MkdirTemp("/tmp", prefix)
}

func (p *process) startGuard() error {
	input, alive, err := os.Pipe()
	if err != nil {
		return err
	}
	defer input.Close()
	p.alive, p.guard = alive, exec.Command("/bin/sh", "-c", guard, "sh", p.dir)
	p.guard.Stdin, p.guard.Env = input, []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	p.guard.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // out of reach of Ctrl-C
	return p.guard.Start()
}

// start runs ssh. A terminal would echo secrets, and the user's RemoteCommand or port forwardings would be in the way.
// A lower log level would hide the reason for a failure.
func (p *process) start(args ...string) error {
	p.ssh.Args = append(p.ssh.Args, "-T", "-o", "RemoteCommand=none", "-o", "ClearAllForwardings=yes",
		"-o", "LogLevel=INFO", "-o", fmt.Sprint("ConnectTimeout=", connectTime.Seconds()))
	p.ssh.Args = append(p.ssh.Args, args...)
	if err := p.ssh.Start(); err != nil {
		p.Wait()
		return cannotStart(err)
	}
	return nil
}

// Wait returns when no process or file is left.
func (p *process) Wait() {
	_ = p.ssh.Wait()                      // what ssh has printed explains more than its exit status
	_, _ = p.alive.WriteString("ended\n") // this fails only if the guard was already told to end ssh
	p.alive.Close()
	_ = p.guard.Wait() // rm has nothing to fail at in a directory of our own
}

// Printed returns the end of what ssh has written to its standard error.
func (p *process) Printed() string { return p.printedSince(0) }

func (p *process) printedSize() int64 {
	info, err := p.log.Stat()
	if err != nil {
		return 0
	}
	return info.Size()
}

// printedSince returns ssh's messages from an offset on. They only explain failures, so a read error is ignored.
func (p *process) printedSince(offset int64) string {
	printed, _ := io.ReadAll(io.NewSectionReader(p.log, max(offset, p.printedSize()-mostPrinted), mostPrinted))
	return string(printed)
}
