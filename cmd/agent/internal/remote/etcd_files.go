package remote

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"muster/profiles"
)

// EtcdFiles writes a fresh certificate for a user of etcd into a private directory under tmp, because etcd's clients
// take only files. The directory is removed by remove, or when this process ends in any way.
func (f *Fleet) EtcdFiles(tmp, user string) (files profiles.Files, remove func(), err error) {
	pair, err := f.authority.Issue(profiles.Request{CommonName: user, Client: true})
	if err != nil {
		return files, nil, err
	}
	dir, remove, err := privateDir(tmp, "muster-key-")
	if err != nil {
		return files, nil, fmt.Errorf("cannot create a temporary client certificate: %w", err)
	}
	files = profiles.FilesIn(dir)
	if err := errors.Join(os.WriteFile(files.CA, f.authority.Cert(), 0o600),
		os.WriteFile(files.Client, pair.Cert, 0o600), os.WriteFile(files.ClientKey, pair.Key, 0o600)); err != nil {
		remove()
		return files, nil, fmt.Errorf("cannot create a temporary client certificate: %w", err)
	}
	return files, remove, nil
}

// SocketDir makes a private directory for Unix sockets, which is removed like that of EtcdFiles. It is not in $TMPDIR,
// because macOS limits a socket's path to 104 bytes.
func SocketDir() (dir string, remove func(), err error) {
	if dir, remove, err = privateDir("/tmp", "muster-sockets-"); err != nil {
		return "", nil, fmt.Errorf("cannot create a directory for temporary sockets: %w", err)
	}
	return dir, remove, nil
}

func privateDir(parent, prefix string) (dir string, remove func(), err error) {
	if dir, err = os.MkdirTemp(parent, prefix); err != nil {
		return "", nil, err
	}
	if remove, err = removeAtExit(dir); err != nil {
		return "", nil, errors.Join(err, os.Remove(dir))
	}
	return dir, remove, nil
}

// removeAtExit leaves a directory to a shell that waits for this process: etcdctl exits without running deferred
// functions, and so does a signal.
func removeAtExit(dir string) (now func(), err error) {
	shell := exec.Command("/bin/sh", "-c", `read line; rm -rf -- "$1"`, "sh", dir)
	shell.Env = []string{"PATH=/usr/bin:/bin:" + os.Getenv("PATH")}
	shell.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // out of reach of Ctrl-C
	alive, err := shell.StdinPipe()
	if err != nil {
		return nil, err
	}
	if err := shell.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = alive.Close()
		_ = shell.Wait() // rm has nothing to fail at in a directory of our own
	}, nil
}
