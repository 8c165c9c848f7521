package demo

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"muster/agent/control"
	"muster/internal/linux"
)

// board is one agent process whose power can be cut. Its methods are not safe for concurrent use.
type board struct {
	number  int
	name    string
	address string
	page    string // address of its page, "" if it has none
	dir     string
	argv    []string
	environ []string
	client  *control.Client

	cmd   *exec.Cmd // nil while the power is off
	stdin io.Closer // the board exits when this pipe closes, so it cannot outlive the demo
	done  chan struct{}
}

func (w *workspace) board(number int, executable string, environ []string) *board {
	dir, id := w.boardDir(number), strconv.Itoa(number)
	b := &board{number: number, name: "board-" + id, address: w.addresses[number-1].String(), dir: dir,
		environ: environ}
	if at := w.profile.Page; at.IsValid() {
		b.page = fmt.Sprintf("http://%s:%d/", b.address, at.Port())
	}
	b.client = control.NewClient(control.SocketPath(b.runDir()))
	b.argv = append([]string{executable, "join", "--foreground", "--exit-with-stdin",
		"--profile", w.profilePath(), "--log-format", "console",
		"--address", b.address, "--identity", "demo-" + id, "--name", b.name}, b.folderFlags()...)
	return b
}

func (b *board) folderFlags() []string {
	return []string{"--state-dir", filepath.Join(b.dir, "state"), "--config-dir", filepath.Join(b.dir, "etc"),
		"--run-dir", b.runDir()}
}

func (b *board) runDir() string  { return filepath.Join(b.dir, "run") }
func (b *board) logPath() string { return b.dir + ".log" }

// powerOn starts the board, which must be off.
func (b *board) powerOn() error {
	if b.on() {
		return fmt.Errorf("%s is already on", b.name)
	}
	if b.cmd != nil {
		b.forget()
	}
	for _, sub := range []string{"state", "etc", "run"} {
		if err := os.MkdirAll(filepath.Join(b.dir, sub), 0o700); err != nil {
			return fmt.Errorf("cannot start %s: %w", b.name, err)
		}
	}
	log, err := os.OpenFile(b.logPath(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", b.name, err)
	}
	defer log.Close()
	cmd := exec.Command(b.argv[0], b.argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = b.environ, log, log
	// A separate process group keeps Ctrl-C from the boards, so that the demo can stop them cleanly.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	stdin, err := cmd.StdinPipe()
	if err != nil {
		return fmt.Errorf("cannot start %s: %w", b.name, err)
	}
	if err := cmd.Start(); err != nil {
		return errors.Join(fmt.Errorf("cannot start %s: %w", b.name, err), stdin.Close())
	}
	done := make(chan struct{})
	go func() {
		_ = cmd.Wait() // cmd.ProcessState has the result
		close(done)
	}()
	b.cmd, b.stdin, b.done = cmd, stdin, done
	return nil
}

// on reports whether the board's process runs.
func (b *board) on() bool {
	if b.cmd == nil {
		return false
	}
	select {
	case <-b.done:
		return false
	default:
		return true
	}
}

// ended describes an unexpected exit of the board, or returns "".
func (b *board) ended() string {
	if b.cmd == nil || b.on() {
		return ""
	}
	return "exited unexpectedly: " + b.cmd.ProcessState.String()
}

// cutPower kills the agent and its etcd together and waits for both. It does nothing if the board is off.
func (b *board) cutPower() {
	if b.cmd == nil {
		return
	}
	if b.on() {
		agent := b.cmd.Process.Pid
		// Stop the agent first, so that it cannot fork while its children are listed.
		_ = unix.Kill(agent, unix.SIGSTOP)
		children := descendants(agent)
		for _, pid := range append(children, agent) {
			_ = unix.Kill(pid, unix.SIGKILL)
		}
		<-b.done
		for _, pid := range children {
			reap(pid)
		}
		// A real board loses its run directory. What is left there would make the next agent report a crash.
		_ = os.RemoveAll(b.runDir())
	}
	b.forget()
}

// terminate asks the board to shut down cleanly.
func (b *board) terminate() {
	if b.on() {
		_ = b.cmd.Process.Signal(unix.SIGTERM)
	}
}

// forget waits for the process and marks the board as off.
func (b *board) forget() {
	<-b.done
	_ = b.stdin.Close()
	b.cmd, b.stdin = nil, nil
}

// adoptOrphans makes this process a subreaper, so that it can wait for an etcd whose agent was killed.
func adoptOrphans() error {
	err := linux.BecomeSubreaper()
	// qemu-user 7.2 lacks this call; init then reaps the orphans.
	if err != nil && !errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("cannot set up the demo to clean up its boards' processes, so no board was started: %w", err)
	}
	return nil
}

// killOrphans kills and reaps all descendants of this process. Call it only after the boards have exited.
func killOrphans() {
	for _, pid := range descendants(os.Getpid()) {
		_ = unix.Kill(pid, unix.SIGKILL)
		reap(pid)
	}
}

// reap waits for a killed child. It returns at once if the process is not our child.
func reap(pid int) {
	for {
		if _, err := unix.Wait4(pid, nil, 0, nil); err != unix.EINTR {
			return
		}
	}
}

// descendants lists the processes below pid, parents before children.
func descendants(pid int) []int {
	parents := map[int][]int{}
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil
	}
	for _, entry := range entries {
		child, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		if stat, err := os.ReadFile(filepath.Join("/proc", entry.Name(), "stat")); err == nil {
			parent := parentOf(string(stat))
			parents[parent] = append(parents[parent], child)
		}
	}
	var all []int
	for queue := []int{pid}; len(queue) > 0; queue = queue[1:] {
		all = append(all, parents[queue[0]]...)
		queue = append(queue, parents[queue[0]]...)
	}
	return all
}

// parentOf reads the parent's PID from /proc/PID/stat (proc(5)). It is the second field after the command name, which
// is in parentheses and may contain any character.
func parentOf(stat string) int {
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if len(fields) < 2 {
		return 0
	}
	pid, _ := strconv.Atoi(fields[1])
	return pid
}
