package applications

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"muster/agent/control"
	"muster/internal/durable"
	"muster/internal/linux"
	"muster/internal/quote"
	"muster/internal/wholefile"
)

// MakeRoom creates the directory in which the agent maintains an application's certificate. The directory belongs to
// the agent's account, and passes the reader's permission on to whatever the agent writes there. MakeRoom needs root.
// made is false if the directory already existed.
func MakeRoom(stateDir, name string, reader Reader) (made bool, err error) {
	if err := control.CheckApplication(name); err != nil {
		return false, err
	}
	info, err := os.Stat(stateDir)
	if err != nil {
		return false, fmt.Errorf("cannot read the agent's state directory: %w", err)
	}
	if err := durable.MkdirAll(Dir(stateDir), 0o755); err != nil {
		return false, fmt.Errorf("cannot create the directory for certificates: %w", err)
	}
	dir := filepath.Join(Dir(stateDir), name)
	err = os.Mkdir(dir, 0o700)
	if made = err == nil; errors.Is(err, fs.ErrExist) {
		err = nil
	}
	if err == nil {
		agent := info.Sys().(*syscall.Stat_t)
		err = errors.Join(shareRoom(dir, int(agent.Uid), int(agent.Gid), reader), durable.Settle(dir))
	}
	if err != nil {
		return made, fmt.Errorf("cannot prepare the certificate's directory: %w", err)
	}
	return made, nil
}

// shareRoom lets the reader, and nobody who could before, read the directory and the files in it. The agent does not
// write the files of an earlier certificate again while they are valid.
func shareRoom(path string, agent, group int, reader Reader) error {
	dir, err := os.OpenFile(path, os.O_RDONLY|syscall.O_DIRECTORY|syscall.O_NOFOLLOW, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	if reader.Group {
		group = reader.ID
	}
	if err := share(dir, agent, group, os.ModeSetgid|0o750, reader); err != nil {
		return err
	}
	for _, name := range []string{caFile, certFile, keyFile, envFile} {
		// The agent's account may have put a link or a pipe here, and must not get root to change another file.
		file, err := os.OpenFile(filepath.Join(path, name), os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		if err := errors.Join(share(file, -1, group, forReader, reader), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// share uses an ACL for a single user. The file cannot simply belong to that user, because the agent renews it.
func share(f *os.File, owner, group int, mode fs.FileMode, reader Reader) error {
	if err := f.Chown(owner, group); err != nil {
		return err
	}
	if err := f.Chmod(mode); err != nil { // after chown, which clears the setgid bit
		return err
	}
	if reader.Group {
		return linux.RemoveACL(f)
	}
	err := linux.ShareWithUser(f, reader.ID)
	if errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("%w: the file system has no access control lists, so it cannot limit the files to one user. "+
			"Create a group for the application, and name it with --for UID:GID", err)
	}
	return err
}

// Room returns the directory that MakeRoom creates.
func Room(stateDir, name string) string { return filepath.Join(Dir(stateDir), name) }

// outNames returns the names of the files of a certificate for another machine.
func outNames() []string { return []string{caFile, certFile, keyFile, envFile, FleetFile} }

// Received returns what may be saved in dir of the files that a board has sent. Whoever has a stolen SD card can answer
// a laptop, and must neither replace other files there, such as a profile, nor put commands into the env file, which a
// shell reads.
func Received(dir string, sent map[string][]byte) map[string][]byte {
	files := maps.Clone(sent)
	maps.DeleteFunc(files, func(name string, _ []byte) bool { return !slices.Contains(outNames(), name) })
	if text, ok := files[envFile]; ok {
		endpoints, name, password := parseEnvironment(text)
		files[envFile] = environment(dir, endpoints, name, password)
	}
	return files
}

// CheckOut fails if dir already holds one of a certificate's files, or if the path of dir cannot be quoted in the env
// file.
func CheckOut(dir string) error {
	if _, err := quote.Env(dir); err != nil {
		return err
	}
	for _, name := range outNames() {
		if path := filepath.Join(dir, name); wholefile.Exists(path) {
			return fmt.Errorf("%s already exists", path)
		}
	}
	return nil
}

// PutOut writes the files of a certificate for another machine into dir. New files are readable only by the caller. If
// it fails, dir still holds the certificate that it had.
func PutOut(dir string, files map[string][]byte) error {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	var set []durable.File
	for _, name := range slices.Sorted(maps.Keys(files)) {
		set = append(set, outFile(dir, filepath.Base(name), files[name]))
	}
	return durable.ReplaceSet(dir, set)
}

// outFile keeps the owner and the mode of a file that it renews, so that the application can still read it.
func outFile(dir, name string, data []byte) durable.File {
	old, err := os.Lstat(filepath.Join(dir, name))
	if err != nil || !old.Mode().IsRegular() {
		return durable.File{Name: name, Mode: 0o600, Fill: durable.Bytes(data)}
	}
	return durable.File{Name: name, Mode: old.Mode().Perm(), Fill: func(f *os.File) error {
		owner := old.Sys().(*syscall.Stat_t)
		if err := f.Chown(int(owner.Uid), int(owner.Gid)); err != nil {
			return err
		}
		return durable.Bytes(data)(f)
	}}
}
