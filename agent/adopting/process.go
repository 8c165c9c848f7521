// Package adopting takes over a member of an etcd cluster that somebody set up by hand: it finds the server on this
// board, judges whether the agent can go on with its data, ends it, and brings the data into the state directory.
package adopting

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"muster/bootstrap/etcd"
)

// Server is an etcd server on this board that is not an agent's.
type Server struct {
	PID       int    // 0: it does not run
	Unit      string // the systemd unit that runs it; "" none
	Data      string // its data directory
	Log       string // its write-ahead log; "": inside Data
	ClientURL string
	Command   string // by which it was started
}

// Running finds the etcd servers in proc, which is /proc but in tests.
func Running(proc string) ([]Server, error) {
	dirs, err := os.ReadDir(proc)
	if err != nil {
		return nil, fmt.Errorf("look for an etcd server: %w", err)
	}
	var found []Server
	for _, d := range dirs {
		pid, err := strconv.Atoi(d.Name())
		if err != nil {
			continue
		}
		s, is, err := read(filepath.Join(proc, d.Name()))
		if errors.Is(err, fs.ErrNotExist) {
			continue // it has just ended
		} else if err != nil {
			return nil, fmt.Errorf("look at process %d: %w", pid, err)
		}
		if is {
			s.PID = pid
			found = append(found, s)
		}
	}
	return found, nil
}

// read tells whether a process is an etcd server, and how it was started.
func read(dir string) (s Server, is bool, err error) {
	line, err := os.ReadFile(filepath.Join(dir, "cmdline"))
	args := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	if err != nil || filepath.Base(args[0]) != "etcd" {
		return Server{}, false, err
	}
	environ, err := os.ReadFile(filepath.Join(dir, "environ"))
	if err != nil {
		return Server{}, false, err
	}
	cwd, err := os.Readlink(filepath.Join(dir, "cwd"))
	if err != nil {
		return Server{}, false, err
	}
	group, err := os.ReadFile(filepath.Join(dir, "cgroup"))
	if err != nil {
		return Server{}, false, err
	}
	set, err := settings(args[1:], strings.Split(string(environ), "\x00"), cwd)
	if err != nil {
		return Server{}, false, err
	}
	s = Server{Unit: unitIn(string(group)), Command: strings.Join(args, " "),
		Data:      set.path(cwd, "data-dir", cmp.Or(set["name"], "default")+".etcd"),
		ClientURL: clientURL(cmp.Or(set["listen-client-urls"], "http://localhost:2379"))}
	if set["wal-dir"] != "" {
		s.Log = set.path(cwd, "wal-dir", "")
	}
	return s, true, nil
}

// flags are the settings of an etcd server by the names of its flags.
type flags map[string]string

func (f flags) path(cwd, name, otherwise string) string {
	path := cmp.Or(f[name], otherwise)
	if !filepath.IsAbs(path) {
		path = filepath.Join(cwd, path)
	}
	return filepath.Clean(path)
}

// settings reads flags and variables as etcd does: a flag counts more than its variable, and a configuration file more
// than all of them (etcd v3.7.3 server/etcdmain/config.go).
func settings(args, environ []string, cwd string) (flags, error) {
	set := flags{}
	for _, v := range environ {
		if name, value, ok := strings.Cut(v, "="); ok && strings.HasPrefix(name, "ETCD_") {
			set[strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "ETCD_"), "_", "-"))] = value
		}
	}
	for i := 0; i < len(args); i++ {
		name, ok := strings.CutPrefix(strings.TrimPrefix(args[i], "-"), "-")
		if !ok && !strings.HasPrefix(args[i], "-") {
			continue
		}
		name, value, has := strings.Cut(name, "=")
		if !has && i+1 < len(args) && !strings.HasPrefix(args[i+1], "-") {
			i++
			value = args[i]
		}
		set[name] = value
	}
	if set["config-file"] == "" {
		return set, nil
	}
	return etcd.ServerFile(set.path(cwd, "config-file", ""))
}

// clientURL is the first of those at which a server listens, as this board reaches it.
func clientURL(list string) string {
	first, _, _ := strings.Cut(list, ",")
	return strings.NewReplacer("//0.0.0.0:", "//127.0.0.1:", "//[::]:", "//[::1]:").Replace(strings.TrimSpace(first))
}

// unitIn is the service in a control group (systemd.unit(5)); "" if the group is not a service.
func unitIn(group string) string {
	for line := range bytes.Lines([]byte(group)) {
		name := filepath.Base(string(bytes.TrimSpace(line)))
		if strings.HasSuffix(name, ".service") && !strings.HasPrefix(name, "user@") {
			return name
		}
	}
	return ""
}
