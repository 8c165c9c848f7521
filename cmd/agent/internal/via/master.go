package via

import (
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	readyPoll   = 5 * time.Millisecond
	connectTime = 20 * time.Second
	// quietTime is how long a login may take before ssh's messages are shown. They may ask to touch a security key, or
	// to open a URL.
	quietTime = 2 * time.Second
	// mostPrinted is how many bytes at the end of ssh's messages are read.
	mostPrinted = 16 << 10
)

// launcher starts ssh, and reports its process ID to the guard. ssh has to stay in the terminal's process group to ask
// for a password. It ignores that group's signals, because a command may need the connection to clean up after Ctrl-C.
const launcher = `trap '' INT QUIT HUP; echo $$ >&3; exec "$@" 3>&-`

// guard ends ssh and its proxy when its input ends, which happens however this process ends. A second line means that
// ssh has already ended. SIGTERM lets ssh restore the terminal during a prompt.
const guard = `read pid && ! read ended && { pkill -P "$pid"; kill "$pid"; kill -CONT "$pid"; }; rm -rf -- "$1"`

// master is one run of ssh.
type master struct {
	host   string
	socket string
	log    *os.File // ssh's standard error. Unlike a pipe, a file has a message as soon as ssh has written it
	stop   func()

	settled chan struct{} // is closed when the login has succeeded or failed
	failure error         // of the login
	ended   chan struct{} // is closed when no process or file is left
	record  attempt       // is set by then
}

func masterArguments(host, socket string, to target, mayAsk bool) []string {
	args := []string{"-N", "-T", "-S", socket}
	options := []string{"ControlMaster=yes", "ControlPersist=no", "RemoteCommand=none", "ClearAllForwardings=yes",
		"LogLevel=INFO", fmt.Sprint("ConnectTimeout=", connectTime.Seconds()), "ServerAliveInterval=5",
		"ServerAliveCountMax=4"}
	if to.forks { // older versions do not have this option
		options = append(options, "ForkAfterAuthentication=no")
	}
	if !mayAsk {
		options = append(options, "BatchMode=yes", "ConnectionAttempts=1") // ssh's own attempts would not back off
	}
	for _, option := range options {
		args = append(args, "-o", option)
	}
	return append(args, "--", host)
}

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

// startMaster begins a login in the background.
func startMaster(c Config, to target, mayAsk bool) *master {
	stopped, stop := context.WithCancel(context.Background())
	m := &master{host: c.Host, stop: stop, settled: make(chan struct{}), ended: make(chan struct{})}
	go func() {
		defer close(m.ended)
		defer stop()
		began := time.Now()
		if err := m.run(stopped, c, to, mayAsk); err != nil {
			m.failure = err
			close(m.settled)
		}
		m.record = attempt{began, time.Now(), m.failure}
	}()
	return m
}

// run returns when ssh has ended. The error is that of the login.
func (m *master) run(stopped context.Context, c Config, to target, mayAsk bool) error {
	program, err := exec.LookPath("ssh")
	if err != nil {
		return &Error{ErrNoSSH, c.Host, "it was not found"}
	}
	cannotStart := func(err error) error { return fmt.Errorf("cannot start ssh: %w", err) }
	dir, err := socketDir(c.TempDir)
	if err != nil {
		return cannotStart(err)
	}
	defer os.RemoveAll(dir)
	m.socket = filepath.Join(dir, "s")
	// The file stays open for connections that fail after ssh has ended.
	if m.log, err = os.OpenFile(filepath.Join(dir, "log"), os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
		return cannotStart(err)
	}
	alive, wait, err := startGuard(dir)
	if err != nil {
		return cannotStart(err)
	}
	defer wait()
	defer alive.Close()

	ssh := exec.CommandContext(stopped, "/bin/sh",
		append([]string{"-c", launcher, "sh", program}, masterArguments(c.Host, m.socket, to, mayAsk)...)...)
	ssh.Env, ssh.Stderr, ssh.ExtraFiles = c.Environ, m.log, []*os.File{alive}
	ssh.Cancel, ssh.WaitDelay = alive.Close, 2*time.Second
	if !mayAsk { // BatchMode does not reach the ssh of a jump host
		ssh.Env = append(slices.Clone(c.Environ), "SSH_ASKPASS_REQUIRE=never")
		ssh.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	}
	if err := ssh.Start(); err != nil {
		return cannotStart(err)
	}
	exited := make(chan struct{})
	go func() {
		defer close(exited)
		_ = ssh.Wait()                      // what ssh has printed explains more than its exit status
		_, _ = alive.WriteString("ended\n") // this fails only if the guard was already told to end ssh
	}()
	relay := c.Notify
	if !mayAsk {
		relay = func(string) {}
	}
	if !m.awaitLogin(exited, relay) {
		failure := loginFailure(c.Host, m.printedSince(0), mayAsk)
		if !mayAsk && failure.Kind == ErrLogin { // a command that follows an operation would keep waiting in silence
			c.Notify(failure.Error() + " To log in again, stop this command and repeat it")
		}
		return failure
	}
	close(m.settled)
	<-exited
	return nil
}

// startGuard returns the guard's input, and a function that waits for its end.
func startGuard(dir string) (alive *os.File, wait func(), err error) {
	input, alive, err := os.Pipe()
	if err != nil {
		return nil, nil, err
	}
	defer input.Close()
	shell := exec.Command("/bin/sh", "-c", guard, "sh", dir)
	shell.Stdin, shell.Env = input, []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // out of reach of Ctrl-C
	if err := shell.Start(); err != nil {
		alive.Close()
		return nil, nil, err
	}
	return alive, func() { _ = shell.Wait() }, nil // rm has nothing to fail at in a directory of our own
}

// awaitLogin reports whether ssh has opened its socket, which it does after the login.
func (m *master) awaitLogin(exited <-chan struct{}, notify func(string)) bool {
	tick := time.NewTicker(readyPoll)
	defer tick.Stop()
	var shown int64
	for began := time.Now(); ; {
		select {
		case <-exited:
			return false
		case <-tick.C:
		}
		if conn, err := net.Dial("unix", m.socket); err == nil {
			conn.Close()
			return true
		}
		if size := m.printedSize(); size > shown && time.Since(began) > quietTime {
			for line := range strings.Lines(m.printedSince(shown)) {
				if line = strings.TrimSpace(line); line != "" {
					notify("ssh: " + strings.TrimPrefix(line, "ssh: "))
				}
			}
			shown = size
		}
	}
}

func (m *master) printedSize() int64 {
	info, err := m.log.Stat()
	if err != nil {
		return 0
	}
	return info.Size()
}

// printedSince returns ssh's messages from an offset on. They only explain failures, so a read error is ignored.
func (m *master) printedSince(offset int64) string {
	printed, _ := io.ReadAll(io.NewSectionReader(m.log, max(offset, m.printedSize()-mostPrinted), mostPrinted))
	return string(printed)
}
