package adopting

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"muster/bootstrap/etcd"
	"muster/internal/durable"
	"muster/internal/linux"
	"muster/internal/wholefile"
)

// The fence is a text file in the place of the directory "member". Every etcd fails to start on it, whoever starts it.
// With an empty data directory, or none, it would found another cluster. The data directory itself stays where it is,
// because it may be a mount point.
const (
	memberName = "member"
	keptName   = "member.before-muster"
)

const fenceText = `Muster has adopted this etcd member, and works on a copy of its data.
This file keeps the old server from starting. Do not remove it, and do not put
` + keptName + ` in its place: that data is out of date.

"agent status" shows whether the adoption is finished. If so, ` + keptName + ` can be deleted.
If not, "agent adopt --undo" rolls back to the old server, provided that this is safe.
`

// Kept is where the member's original data lies after the adoption.
func (s Server) Kept() string { return filepath.Join(s.Data, keptName) }

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func (s Server) fenced() bool { return isDir(s.Kept()) && !isDir(filepath.Join(s.Data, memberName)) }

// stock is where the member's files are now.
func (s Server) stock() etcd.Stock {
	usual := filepath.Join(s.Data, memberName)
	now := usual
	if s.fenced() {
		now = s.Kept()
	}
	log := s.Log
	if log == "" {
		log = filepath.Join(now, "wal")
	} else if inside, ok := strings.CutPrefix(log, usual+"/"); ok {
		log = filepath.Join(now, inside)
	}
	return etcd.Stock{Snap: filepath.Join(now, "snap"), Log: log}
}

// prepareFence writes the text beside the member, so that raising the fence needs no free space.
func (s Server) prepareFence() error {
	switch {
	case s.fenced():
		return nil
	case isDir(s.Kept()):
		return fmt.Errorf("%s is left over from an earlier adoption. Move it elsewhere and try again", s.Kept())
	}
	return wholefile.Write(s.Kept(), []byte(fenceText), 0o644)
}

// raiseFence swaps the text and the member's directory. The server may still run: its files stay open.
func (s Server) raiseFence() (err error) {
	member := filepath.Join(s.Data, memberName)
	if !wholefile.Exists(s.Kept()) {
		err = s.prepareFence()
	}
	if err == nil && !s.fenced() {
		err = swap(member, s.Kept())
	}
	if err == nil && !wholefile.Exists(member) { // a swap in several steps was cut off
		err = wholefile.Write(member, []byte(fenceText), 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot prevent the old etcd server from starting again: %w", err)
	}
	return nil
}

// removeFence is the reverse of prepareFence and raiseFence.
func (s Server) removeFence() (err error) {
	if s.fenced() {
		err = swap(s.Kept(), filepath.Join(s.Data, memberName))
	}
	if err == nil && !isDir(s.Kept()) {
		err = durable.Remove(s.Kept())
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("cannot move the old etcd server's data back: %w", err)
	}
	return nil
}

// swap exchanges a directory and a file at once. Where the file system cannot do that, the file is dropped.
func swap(dir, file string) error {
	err := linux.Exchange(dir, file)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.ENOENT) {
		if err = os.Remove(file); err == nil || errors.Is(err, fs.ErrNotExist) {
			err = os.Rename(dir, file)
		}
	}
	if err != nil {
		return fmt.Errorf("cannot rename %s: %w", dir, err)
	}
	return wholefile.SyncDir(filepath.Dir(dir))
}
