package systemd

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/coreos/go-systemd/v22/activation"
	"golang.org/x/sys/unix"
)

// Slot is a place for one file in systemd's file descriptor store, which outlives the processes of a service
// (sd_notify(3), FDSTORE=1). systemd empties it when the service is stopped for good. Without systemd a file lasts as
// long as this process.
type Slot struct {
	name string
	file *os.File
}

// OpenSlot finds what an earlier process of this service has left in the slot of that name. Only the first call of a
// process can find anything: it closes what is in other slots.
func OpenSlot(name string) *Slot {
	s := &Slot{name: name}
	for _, f := range activation.Files(true) {
		if f.Name() == name && s.file == nil {
			s.file = f
		} else {
			f.Close()
		}
	}
	return s
}

// File is what is in the slot, put there by this process or an earlier one; nil if nothing. Only Empty closes it.
func (s *Slot) File() *os.File { return s.file }

// Keep puts a file into the empty slot, which has a descriptor of its own for it.
func (s *Slot) Keep(file syscall.RawConn) error {
	var failed error
	err := file.Control(func(fd uintptr) {
		var own int
		if own, failed = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0); failed == nil {
			s.file = os.NewFile(uintptr(own), s.name)
			failed = s.send("FDSTORE=1", own)
		}
	})
	return errors.Join(err, failed)
}

// Empty closes what is in the slot, here and in systemd.
func (s *Slot) Empty() error {
	if s.file == nil {
		return nil
	}
	file := s.file
	s.file = nil
	return errors.Join(file.Close(), s.send("FDSTOREREMOVE=1"))
}

// send is daemon.SdNotify with files, which that cannot send.
func (s *Slot) send(what string, files ...int) error {
	to := os.Getenv("NOTIFY_SOCKET")
	if to == "" {
		return nil
	}
	socket, err := unix.Socket(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err == nil {
		defer unix.Close(socket)
		err = unix.Sendmsg(socket, []byte(what+"\nFDNAME="+s.name), rights(files), &unix.SockaddrUnix{Name: to}, 0)
	}
	if err != nil {
		return fmt.Errorf("notify systemd: %w", err)
	}
	return nil
}

func rights(files []int) []byte {
	if len(files) == 0 {
		return nil
	}
	return unix.UnixRights(files...)
}
