package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"muster/integration/boards"
)

// Exec runs a command on the board to its end, as root. code is -1 if it could not be run, was killed or did not end in
// time; stderr then says so.
func (b *Board) Exec(ctx context.Context, name string, args ...string) (stdout, stderr string, code int) {
	cmd, err := b.Command(ctx, name, args...)
	if err != nil {
		return "", err.Error(), -1
	}
	var out, errs strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &errs
	err = cmd.Run()
	var exit *exec.ExitError
	switch {
	case err == nil:
		return out.String(), errs.String(), 0
	case errors.As(err, &exit) && ctx.Err() == nil:
		return out.String(), errs.String(), exit.ExitCode()
	default:
		return out.String(), fmt.Sprintf("%s\n%s on board %d: %v (%v)", errs.String(), name, b.Index, err,
			context.Cause(ctx)), -1
	}
}

// Command prepares a command to be run on the board, with its standard input, output and error for the caller to give.
// It is not below the board's systemd but otherwise where a shell over SSH would be. When ctx ends it is killed.
func (b *Board) Command(ctx context.Context, name string, args ...string) (*exec.Cmd, error) {
	init := b.init()
	if init == 0 {
		return nil, fmt.Errorf("board %d is off", b.Index)
	}
	cmd := boards.Confined(ctx, "nsenter", append([]string{"--target", strconv.Itoa(init), "--mount", "--uts", "--ipc",
		"--net",
		"--pid", "--cgroup", "--root", "--wd", "--", name}, args...)...)
	cmd.Cancel = func() error {
		// nsenter stays outside of the board; what it started does not.
		for _, pid := range slices.Backward(boards.Descendants(cmd.Process.Pid)) {
			_ = syscall.Kill(pid, syscall.SIGKILL)
		}
		return cmd.Process.Kill()
	}
	cmd.WaitDelay = 5 * time.Second
	return cmd, nil
}

// openRoot opens the board's files. A link among them that begins with "/" would lead to the host; a Root refuses it.
func (b *Board) openRoot() (*os.Root, error) {
	if init := b.init(); init != 0 {
		return os.OpenRoot(fmt.Sprintf("/proc/%d/root", init))
	}
	if err := b.volume().Unpack(); err != nil {
		return nil, err
	}
	return os.OpenRoot(b.upper(""))
}

// ReadFile reads a file of a board that is on.
func (b *Board) ReadFile(name string) ([]byte, error) {
	root, err := b.openRoot()
	if err != nil {
		return nil, err
	}
	defer root.Close()
	return root.ReadFile(strings.TrimPrefix(name, "/"))
}

// WriteFile writes a file on the board, and the directories above it, whether it is on or off.
func (b *Board) WriteFile(name string, data []byte, mode os.FileMode) {
	b.t.Helper()
	root, err := b.openRoot()
	b.must(err)
	defer root.Close()
	name = strings.TrimPrefix(name, "/")
	b.must(errors.Join(root.MkdirAll(filepath.Dir(name), 0o755), root.WriteFile(name, data, mode),
		root.Chmod(name, mode)))
	if b.carded {
		b.must(boards.SyncFile(root.Open(name)))
	}
}

// CopyFile copies a file of the host to the board.
func (b *Board) CopyFile(name, from string, mode os.FileMode) {
	b.t.Helper()
	data, err := os.ReadFile(from)
	b.must(err)
	b.WriteFile(name, data, mode)
}

// findInit lets commands reach a board that has rebooted by itself.
func (b *Board) findInit() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if p := b.power; p != nil {
		if init := initBelow(p.unshare.Process.Pid); init != 0 {
			p.init = init
		}
	}
}

// initBelow finds PID 1 of the container that runs below a process, 0 while there is none.
func initBelow(process int) int {
	for _, pid := range boards.Descendants(process) {
		if pidInContainer(pid) == "1" {
			return pid
		}
	}
	return 0
}

// pidInContainer returns the ID that a process of the host has in its container, or "" if it is in none. A container is
// the second PID namespace down (proc_pid_status(5), NSpid).
func pidInContainer(pid int) string {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return ""
	}
	for line := range strings.Lines(string(status)) {
		rest, ok := strings.CutPrefix(line, "NSpid:")
		if numbers := strings.Fields(rest); ok && len(numbers) == 3 {
			return numbers[2]
		}
	}
	return ""
}

// environment is what a login as root gets, and nothing of the developer's shell.
func environment() []string {
	return []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8",
		"TERM=dumb"}
}
