package adopting

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// launch is how a server without a unit of its own was started.
type launch struct {
	Program string   `json:"program"`
	Args    []string `json:"args"`
	Env     []string `json:"env"`
	Dir     string   `json:"dir"`
	UID     uint32   `json:"uid"`
	GID     uint32   `json:"gid"`
	Groups  []uint32 `json:"groups"`
	Output  string   `json:"output"` // the file that got its log; "": none
}

// launchOf reads it from a process's directory in /proc.
func launchOf(dir string) (l launch, err error) {
	l.Args = commandOf(dir)
	if l.Program, _, err = programOf(dir); err != nil {
		return l, err
	}
	if l.Dir, err = os.Readlink(filepath.Join(dir, "cwd")); err != nil {
		return l, err
	}
	environ, err := os.ReadFile(filepath.Join(dir, "environ"))
	if err != nil {
		return l, err
	}
	l.Env = strings.FieldsFunc(string(environ), func(r rune) bool { return r == 0 })
	// That was meant for one start. A second one would split the member off its cluster.
	l.Args = slices.DeleteFunc(l.Args, func(arg string) bool {
		return strings.HasPrefix(strings.TrimLeft(arg, "-"), "force-new-cluster")
	})
	l.Env = slices.DeleteFunc(l.Env, func(v string) bool { return strings.HasPrefix(v, "ETCD_FORCE_NEW_CLUSTER=") })
	uid, gid := statusNumbers(dir, "Uid"), statusNumbers(dir, "Gid")
	if len(uid) == 0 || len(gid) == 0 {
		return l, fmt.Errorf("%s/status does not show which user runs the process", dir)
	}
	l.UID, l.GID, l.Groups = uid[0], gid[0], statusNumbers(dir, "Groups")
	if info, err := os.Stat(filepath.Join(dir, "fd", "2")); err == nil && info.Mode().IsRegular() {
		l.Output, _ = os.Readlink(filepath.Join(dir, "fd", "2"))
	}
	return l, nil
}

// programOf returns the path of a process's file, and whether that was deleted or replaced since its start.
func programOf(dir string) (path string, lost bool, err error) {
	path, err = os.Readlink(filepath.Join(dir, "exe"))
	path, lost = strings.CutSuffix(path, " (deleted)")
	return path, lost, err
}

// statusNumbers are the numbers in one line of a process's status (proc_pid_status(5)); none if it cannot be read.
func statusNumbers(dir, name string) (numbers []uint32) {
	text, _ := os.ReadFile(filepath.Join(dir, "status"))
	for line := range strings.Lines(string(text)) {
		if rest, ok := strings.CutPrefix(line, name+":"); ok {
			for field := range strings.FieldsSeq(rest) {
				if n, err := strconv.ParseUint(field, 10, 32); err == nil {
					numbers = append(numbers, uint32(n))
				}
			}
		}
	}
	return numbers
}

// start starts the server as its former user, detached like nohup does.
func (l launch) start() error {
	cmd := &exec.Cmd{Path: l.Program, Args: l.Args, Env: append([]string{}, l.Env...), Dir: l.Dir,
		SysProcAttr: &syscall.SysProcAttr{Setsid: true,
			Credential: &syscall.Credential{Uid: l.UID, Gid: l.GID, Groups: l.Groups}}}
	if log, err := os.OpenFile(l.Output, os.O_WRONLY|os.O_APPEND|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0); err == nil {
		defer log.Close()
		cmd.Stdout, cmd.Stderr = log, log
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("cannot start the old etcd server: %w", err)
	}
	return cmd.Process.Release()
}
