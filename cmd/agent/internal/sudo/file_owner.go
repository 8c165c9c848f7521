// Package sudo gives the files that a command creates to the user who called sudo, who otherwise could not read their
// own snapshot or certificate. Files that already existed, and those in system directories, keep their owner.
package sudo

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"muster/agent/applications"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/rollouts/upgrade"
	"muster/internal/quote"
	"muster/internal/wholefile"
)

// SystemDirs hold files that root or a service trusts. A new file there stays root's, unless its directory is the
// caller's own, as a home below /var/lib is.
var SystemDirs = []string{"/bin", "/boot", "/etc", "/lib", "/root", "/run", "/sbin", "/usr", "/var/lib", "/var/spool"}

// ForCaller notes which of the paths, and of the directories above them, do not exist yet. Once the command has written
// them, give hands those to the user who called sudo. The files are complete by then, so a failure is only a warning.
func ForCaller(a *cli.App, paths ...string) (give func()) {
	uid, gid := sudoID(a, "SUDO_UID"), sudoID(a, "SUDO_GID")
	if os.Geteuid() != 0 || uid <= 0 {
		return func() {}
	}
	var fresh []newPath
	for _, path := range paths {
		if p, err := findNew(path); err == nil && mayGive(a, p, uid) {
			fresh = append(fresh, p)
		}
	}
	return func() {
		for _, p := range fresh {
			switch err := p.chown(uid, gid); {
			case err == nil, err == unix.ENOENT:
			case err == unix.EPERM, errors.Is(err, errors.ErrUnsupported): // a file system without owners
			default:
				fmt.Fprintf(a.Stderr, "agent: warning: %s still belongs to root, so you may need sudo to read it. "+
					"Changing its owner failed: %v\n", quote.Text(p.String()), err)
			}
		}
	}
}

// MakeDirForCaller creates a private directory under sudo, and does nothing otherwise. Where sudo keeps HOME, a
// directory such as ~/.cache would else become root's when the command first writes below it.
func MakeDirForCaller(a *cli.App, dir string) {
	if Caller(a) == nil {
		return
	}
	defer ForCaller(a, dir)()
	_ = os.MkdirAll(dir, 0o700) // whatever writes there reports the failure
}

// Caller returns the user who called sudo, or nil.
func Caller(a *cli.App) *user.User {
	uid := sudoID(a, "SUDO_UID")
	if os.Geteuid() != 0 || uid <= 0 {
		return nil
	}
	caller, err := user.LookupId(strconv.Itoa(uid))
	if err != nil { // an account from a directory service, whose home is not known
		return &user.User{Uid: strconv.Itoa(uid)}
	}
	return caller
}

// sudoID returns the user or group ID in a variable, or -1.
func sudoID(a *cli.App, variable string) int {
	text, _ := a.Getenv(variable)
	id, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return -1
	}
	return int(id)
}

func mayGive(a *cli.App, p newPath, uid int) bool {
	holds := func(dir string) bool {
		d, err := findNew(dir)
		return err == nil && strings.HasPrefix(p.String()+"/", d.String()+"/")
	}
	g := a.Global
	own := []string{g.StateDir, g.ConfigDir, g.RunDir, applications.Dir(g.StateDir), string(upgrade.DefaultDir)}
	return !slices.ContainsFunc(own, holds) && (int(p.stat.Uid) == uid || !slices.ContainsFunc(SystemDirs, holds))
}

// newPath is a path that is split where it ceases to exist.
type newPath struct {
	base    string // absolute, without links
	stat    unix.Stat_t
	missing []string
}

func (p newPath) String() string { return filepath.Join(p.base, filepath.Join(p.missing...)) }

func findNew(path string) (p newPath, err error) {
	if path, err = filepath.Abs(path); err != nil {
		return p, err
	}
	for ; !wholefile.Exists(path); path = filepath.Dir(path) {
		p.missing = slices.Insert(p.missing, 0, filepath.Base(path))
	}
	if p.base, err = filepath.EvalSymlinks(path); err == nil {
		err = unix.Stat(p.base, &p.stat)
	}
	return p, err
}

// chown changes the owner of the parts that were missing. It goes by descriptors and takes no link of either kind,
// because another user may be able to rename what is in the directory.
func (p newPath) chown(uid, gid int) error {
	if len(p.missing) == 0 {
		return nil
	}
	if p.stat.Mode&unix.S_ISGID != 0 {
		gid = -1 // a shared directory chooses the group
	}
	parent := unix.AT_FDCWD
	for i, name := range append([]string{p.base}, p.missing...) {
		fd, err := unix.Openat(parent, name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		if err != nil {
			return err
		}
		defer unix.Close(fd)
		var s unix.Stat_t
		switch err = unix.Fstat(fd, &s); {
		case err != nil:
		case i == 0 && (s.Dev != p.stat.Dev || s.Ino != p.stat.Ino), s.Mode&unix.S_IFMT != unix.S_IFDIR && s.Nlink > 1:
			err = errors.New("the path was replaced while the command was running")
		case i > 0 && s.Uid == 0:
			if err = unix.Fchown(fd, uid, gid); err == nil {
				_ = unix.Fsync(fd) // some file systems cannot sync a directory
			}
		}
		if err != nil {
			return err
		}
		parent = fd
	}
	return nil
}
