package upgrade

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"muster/internal/debfile"
	"muster/internal/durable"
	"muster/internal/plain"
)

const (
	// frontendLock is the lock that apt holds while it works; see /usr/share/doc/dpkg/spec/frontend-api.txt.
	frontendLock = "/var/lib/dpkg/lock-frontend"
	// installTimeout ends a maintainer script that hangs.
	installTimeout = 10 * time.Minute
)

// dpkg runs dpkg as a frontend does. Holding the lock first tells a busy apt from a package that fails.
type dpkg struct{ held *os.File }

func (d *dpkg) lock() error {
	if d.held != nil {
		return nil
	}
	f, err := os.OpenFile(frontendLock, os.O_RDWR|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	if err := syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &syscall.Flock_t{Type: syscall.F_WRLCK}); err != nil {
		if f.Close(); err == syscall.EAGAIN || err == syscall.EACCES {
			return errDpkgBusy
		}
		return fmt.Errorf("cannot lock %s: %w", frontendLock, err)
	}
	d.held = f
	return nil
}

// dpkgBusy reports whether a frontend holds the lock. It takes none, so that no apt fails because of the look.
func dpkgBusy() bool {
	f, err := os.Open(frontendLock)
	if err != nil {
		return false
	}
	defer f.Close()
	lock := syscall.Flock_t{Type: syscall.F_WRLCK}
	return syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &lock) == nil && lock.Type != syscall.F_UNLCK
}

func (d *dpkg) unlock() {
	if d.held != nil {
		d.held.Close()
		d.held = nil
	}
}

// lockAt takes the lock, and keeps it if dpkg is in order and that version is installed.
func (d *dpkg) lockAt(ctx context.Context, version string) error {
	if err := d.lock(); err != nil {
		return err
	}
	db, err := readDatabase(ctx)
	switch {
	case err != nil:
	case db.version != version:
		err = fmt.Errorf("another program, such as apt, installed Muster version %q while this upgrade was waiting",
			db.version)
	case db.unfinished != "":
		err = interrupted(db.unfinished)
	default:
		return nil
	}
	d.unlock()
	return err
}

// install installs a package, also over one that is half installed. The caller holds the lock.
func install(ctx context.Context, file string, log io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, installTimeout)
	defer cancel()
	cmd := lockedDpkg(ctx, "--force-confdef", "--force-confold", "--install", file)
	var said bytes.Buffer
	cmd.Stdout, cmd.Stderr = log, io.MultiWriter(log, &said)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second
	switch err := cmd.Run(); {
	case err == nil, errors.Is(err, exec.ErrWaitDelay):
		// dpkg syncs neither configuration files nor what the package's scripts write.
		return durable.FileSystems("/etc", "/usr", "/var/lib")
	case ctx.Err() != nil:
		return fmt.Errorf("dpkg did not finish within %v", plain.Duration(installTimeout))
	default:
		return fmt.Errorf("dpkg failed: %s", dpkgCause(said.String(), err))
	}
}

// lockedDpkg returns a command for a caller that holds the lock.
func lockedDpkg(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "dpkg", args...)
	cmd.Env = append(os.Environ(), "DPKG_FRONTEND_LOCKED=1", "DEBIAN_FRONTEND=noninteractive", "LC_ALL=C")
	return cmd
}

// dpkgCause returns the indented line in which dpkg gives its reason. The reason travels to all boards, so it is short.
func dpkgCause(stderr string, err error) string {
	for line := range strings.Lines(stderr) {
		if strings.HasPrefix(line, " ") || strings.HasPrefix(line, "dpkg: error: ") {
			return fmt.Sprintf("%.200s", strings.TrimSpace(line))
		}
	}
	return err.Error()
}

// database is what dpkg knows.
type database struct {
	version, architecture string // of Muster; "" if it is not installed
	unfinished            string // a package that dpkg has left half installed; else ""
}

func readDatabase(ctx context.Context) (database, error) {
	list, err := output(ctx, "dpkg-query", "--show",
		"--showformat=${Package} ${db:Status-Status} ${Architecture} ${Version}\n")
	if errors.Is(err, exec.ErrNotFound) {
		return database{}, nil
	}
	return parseDatabase(list), err
}

func parseDatabase(list string) (db database) {
	for line := range strings.Lines(list) {
		f := strings.Fields(line)
		if len(f) < 4 || f[1] == "not-installed" || f[1] == "config-files" {
			continue
		}
		if f[0] == debfile.Name {
			db.architecture, db.version = f[2], f[3]
		}
		if f[1] != "installed" && !strings.HasPrefix(f[1], "triggers-") {
			db.unfinished = f[0]
		}
	}
	return db
}

func output(ctx context.Context, name string, args ...string) (string, error) {
	var out strings.Builder
	err := run(ctx, &out, name, args...)
	return out.String(), err
}

// run runs a program. The error has the first line of its standard error.
func run(ctx context.Context, stdout io.Writer, name string, args ...string) error {
	var said strings.Builder
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Stdout, cmd.Stderr = stdout, &said
	if err := cmd.Run(); err != nil {
		if first, _, _ := strings.Cut(said.String(), "\n"); first != "" {
			err = fmt.Errorf("%w: %s", err, first)
		}
		return fmt.Errorf("%s %s: %w", name, args[0], err)
	}
	return nil
}
