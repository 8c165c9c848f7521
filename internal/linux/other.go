//go:build !linux

package linux

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const OpenFiles = "/dev/fd"

// SetDumpable forbids a core by a limit on its size, which cannot be raised again.
func SetDumpable(on bool) error {
	if on {
		return errors.ErrUnsupported
	}
	return unix.Setrlimit(unix.RLIMIT_CORE, &unix.Rlimit{})
}

func Uptime() time.Duration                    { return 0 }
func ClockSynchronized() bool                  { return false }
func Dumpable() bool                           { return true }
func BecomeSubreaper() error                   { return errors.ErrUnsupported }
func Exchange(_, _ string) error               { return errors.ErrUnsupported }
func Allocate(*os.File, int64) error           { return errors.ErrUnsupported }
func SyncData(f *os.File) error                { return f.Sync() }
func WriteOut(*os.File, int64, int64) error    { return errors.ErrUnsupported }
func DropCache(*os.File)                       {}
func SyncFileSystem(*os.File) error            { return unix.Sync() }
func Born(string) (time.Time, bool)            { return time.Time{}, false }
func Changed(*syscall.Stat_t) syscall.Timespec { return syscall.Timespec{} }
func IsPipe(string) bool                       { return false }
func DatagramSocket() (int, error)             { return -1, errors.ErrUnsupported }
func Peer(int) (int, int, error)               { return 0, 0, errors.ErrUnsupported }
func Protocol(int) (int, error)                { return 0, errors.ErrUnsupported }
func SetUserTimeout(int, time.Duration) error  { return errors.ErrUnsupported }
func SendQueue(int) (uint64, uint64, error)    { return 0, 0, errors.ErrUnsupported }
func TCPStateOf(int) (TCPState, error)         { return TCPState{}, errors.ErrUnsupported }

func OpenTerminal() (_, _ *os.File, _ error) { return nil, nil, errors.ErrUnsupported }
func CopyTerminalSize(_, _ *os.File)         {}
func ProcessOutput(*os.File)                 {}
func ResumeOutput(*os.File)                  {}
func Interrupts(*os.File, []byte) bool       { return false }

// ShareWithUser fails.
func ShareWithUser(*os.File, int) error { return errors.ErrUnsupported }

// RemoveACL does nothing.
func RemoveACL(*os.File) error { return nil }
