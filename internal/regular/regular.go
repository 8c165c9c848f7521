// Package regular opens a file that the user has named, and refuses anything but a regular file. Reading a pipe could
// block for ever, and a device could deliver data without end. Every package may import it.
package regular

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// ErrOtherKind reports a directory, a pipe, a socket or a device in the place of a file.
var ErrOtherKind = errors.New("not a regular file")

// Open opens a regular file, or a link to one, for reading. Its errors are *fs.PathError.
func Open(path string) (*os.File, error) {
	// Look first: merely opening a device can have effects, such as arming a watchdog.
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return nil, otherKind(path, info.Mode())
	}
	// With O_NONBLOCK, a pipe that has taken the file's place since then cannot block. Regular files ignore the flag.
	f, err := os.OpenFile(path, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = otherKind(path, info.Mode())
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

func otherKind(path string, mode fs.FileMode) error {
	kind := "a device"
	switch mode.Type() {
	case fs.ModeDir:
		kind = "a directory"
	case fs.ModeNamedPipe:
		kind = "a pipe"
	case fs.ModeSocket:
		kind = "a socket"
	}
	return &fs.PathError{Op: "open", Path: path, Err: fmt.Errorf("%w but %s", ErrOtherKind, kind)}
}
