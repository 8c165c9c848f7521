package linux

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// OpenTerminal opens the two ends of a new pseudo terminal (pty(7)).
func OpenTerminal() (master, slave *os.File, err error) {
	master, err = os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		return nil, nil, err
	}
	err = control(master, func(fd int) error {
		number, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN)
		if err == nil {
			err = unix.IoctlSetPointerInt(fd, unix.TIOCSPTLCK, 0)
		}
		if err == nil {
			slave, err = os.OpenFile(fmt.Sprintf("/dev/pts/%d", number), os.O_RDWR|unix.O_NOCTTY, 0)
		}
		return err
	})
	if err != nil {
		return nil, nil, errors.Join(err, master.Close())
	}
	return master, slave, nil
}

// CopyTerminalSize gives one terminal the size of another, if both are still open.
func CopyTerminalSize(to, from *os.File) {
	_ = control(from, func(fd int) error {
		size, err := unix.IoctlGetWinsize(fd, unix.TIOCGWINSZ)
		if err != nil {
			return err
		}
		return control(to, func(fd int) error { return unix.IoctlSetWinsize(fd, unix.TIOCSWINSZ, size) })
	})
}

// ProcessOutput makes a raw terminal return to the first column at each newline again, if it is still open.
func ProcessOutput(terminal *os.File) {
	_ = control(terminal, func(fd int) error {
		settings, err := unix.IoctlGetTermios(fd, unix.TCGETS)
		if err != nil {
			return err
		}
		settings.Oflag |= unix.OPOST
		return unix.IoctlSetTermios(fd, unix.TCSETS, settings)
	})
}

// ResumeOutput undoes Ctrl-S on a terminal, and keeps it from working again. Linux resumes the output when flow control
// is switched off (drivers/tty/n_tty.c, n_tty_set_termios).
func ResumeOutput(terminal *os.File) {
	_ = control(terminal, func(fd int) error {
		settings, err := unix.IoctlGetTermios(fd, unix.TCGETS)
		if err != nil {
			return err
		}
		settings.Iflag &^= unix.IXON
		return unix.IoctlSetTermios(fd, unix.TCSETS, settings)
	})
}

// Interrupts reports whether a terminal would turn one of these keys into SIGINT or SIGQUIT.
func Interrupts(terminal *os.File, keys []byte) bool {
	var settings *unix.Termios
	err := control(terminal, func(fd int) (err error) {
		settings, err = unix.IoctlGetTermios(fd, unix.TCGETS)
		return err
	})
	if err != nil || settings.Lflag&unix.ISIG == 0 {
		return false
	}
	return slices.Contains(keys, settings.Cc[unix.VINTR]) || slices.Contains(keys, settings.Cc[unix.VQUIT])
}

// control lends a file's descriptor. Unlike Fd, it keeps the file's deadlines working, and may run beside Close.
func control(f *os.File, use func(fd int) error) error {
	raw, err := f.SyscallConn()
	if err != nil {
		return err
	}
	closed := raw.Control(func(fd uintptr) { err = use(int(fd)) })
	return cmp.Or(closed, err)
}
