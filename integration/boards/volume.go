package boards

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// Volume puts the directories that make a board's card on an ext4 file system of their own, so that a power cut can
// lose what was not synced. The board mounts Dir/volume.img on Dir/volume, in its own mount namespace.
type Volume struct {
	Dir   string
	Parts []string // directories in Dir
}

// Image is the file with the file system. It exists from Pack to Unpack.
func (v Volume) Image() string { return filepath.Join(v.Dir, "volume.img") }

// MountPoint is where the board mounts the image.
func (v Volume) MountPoint() string { return filepath.Join(v.Dir, "volume") }

// Pack moves the parts into the image, unless they are there already.
func (v Volume) Pack() error {
	if exists(v.Image()) {
		return nil
	}
	errs := []error{os.MkdirAll(v.MountPoint(), 0o755)}
	for _, part := range v.Parts {
		errs = append(errs, os.Rename(filepath.Join(v.Dir, part), filepath.Join(v.MountPoint(), part)))
	}
	if err := errors.Join(errs...); err != nil {
		return err
	}
	_, err := command("", "mkfs.ext4", "-q", "-m", "0", "-E", "lazy_journal_init=1", "-d", v.MountPoint(), v.Image(), "4G")
	return errors.Join(err, os.RemoveAll(v.MountPoint()), os.Mkdir(v.MountPoint(), 0o755))
}

// Unpack moves the parts out of the image, if there is one, as the next boot would find them. The board must be off.
func (v Volume) Unpack() error {
	if !exists(v.Image()) {
		return nil
	}
	const script = `set -e; image=$1 at=$2; shift 2; mount -o loop,noinit_itable "$image" "$at"; cd "$at"; cp -a "$@" ..`
	_, err := command("", "unshare", append([]string{"--mount", "sh", "-c", script, "sh", v.Image(), v.MountPoint()},
		v.Parts...)...)
	if err = errors.Join(err, AwaitDetached(v.Image())); err != nil {
		return err
	}
	return os.Remove(v.Image())
}

// LoseUnsynced shuts down the file system of a directory without a flush: what was not synced never reaches the image.
// It refuses any file system but the one in that image, because the host's own would be shut down just the same.
func LoseUnsynced(dir, image string) error {
	const shutdown, noLogFlush = 0x8004587d, 2 // EXT4_IOC_SHUTDOWN, EXT4_GOING_FLAGS_NOLOGFLUSH (linux/ext4.h)
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s: %w", dir, err)
	}
	defer unix.Close(fd)
	if err := mustLieIn(fd, image); err != nil {
		return fmt.Errorf("%s is not shut down: %w", dir, err)
	}
	return unix.IoctlSetPointerInt(fd, shutdown, noLogFlush)
}

// mustLieIn proves that a descriptor lies on a loop device whose file is the image.
func mustLieIn(fd int, image string) error {
	const loopMajor = 7
	var dir unix.Stat_t
	if err := unix.Fstat(fd, &dir); err != nil {
		return err
	}
	if unix.Major(dir.Dev) != loopMajor {
		return errors.New("it lies on no loop device")
	}
	device, err := filepath.EvalSymlinks(fmt.Sprintf("/sys/dev/block/%d:%d", loopMajor, unix.Minor(dir.Dev)))
	if err != nil {
		return err
	}
	if !backs(image, filepath.Base(device)) {
		return fmt.Errorf("%s does not hold %s", filepath.Base(device), image)
	}
	return nil
}

// backs reports whether a file is that of a loop device. It compares inodes, since a path depends on the namespace.
func backs(image, loop string) bool {
	var file unix.Stat_t
	// Only a device with a file of that name is opened, because an open one cannot detach.
	name, _ := os.ReadFile(filepath.Join("/sys/block", loop, "loop", "backing_file"))
	if unix.Stat(image, &file) != nil || filepath.Base(string(name)) != filepath.Base(image)+"\n" {
		return false
	}
	fd, err := unix.Open("/dev/"+loop, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	status, err := unix.IoctlLoopGetStatus64(fd)
	return err == nil && status.Device == file.Dev && status.Inode == file.Ino
}

// AwaitDetached waits until no loop device holds an image. An earlier mount would reuse the device, and get the file
// system that was shut down.
func AwaitDetached(image string) error {
	deadline := time.Now().Add(setupLimit)
	loops, err := filepath.Glob("/sys/block/loop*")
	for _, loop := range loops {
		for tick := time.Tick(10 * time.Millisecond); backs(image, filepath.Base(loop)); <-tick {
			if time.Now().After(deadline) {
				return fmt.Errorf("%s still holds %s after %v", filepath.Base(loop), image, setupLimit)
			}
		}
	}
	return err
}

// SyncFile syncs and closes a file that was just opened. A test's own files are not to be lost in a power cut.
func SyncFile(file *os.File, err error) error {
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}
