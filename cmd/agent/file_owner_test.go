package main

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"muster/cmd/agent/internal/exit"
)

const callerID = 4321

func sudoApp(t *testing.T) *testApp {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	a, _ := issuingApp(t)
	a.environ = append(a.environ, "SUDO_UID=4321", "SUDO_GID=4321")
	a.global = globals{stateDir: "state", configDir: "config", runDir: "run"}
	return a
}

func wantOwner(t *testing.T, id uint32, paths string) {
	t.Helper()
	for path := range strings.FieldsSeq(paths) {
		var s syscall.Stat_t
		if err := syscall.Lstat(path, &s); err != nil || s.Uid != id || s.Gid != id {
			t.Errorf("%s belongs to %d:%d, want %d: %v", path, s.Uid, s.Gid, id, err)
		}
	}
}

func TestSudo_GivesNewFilesToTheCaller(t *testing.T) {
	for args, c := range map[string]struct{ given, kept string }{
		"cert issue web --out a/b":                              {given: "a a/b a/b/key.pem"},
		"owner new --no-passphrase --key a/b.key":               {given: "a a/b.key a/b.pub"},
		"report old/r":                                          {given: "old/r"},
		"profile show --full --out p " + writeProfile(t, "lab"): {given: "p"},
		"cert issue web --out old":                              {given: "old/key.pem"},
		"cert issue web --out link/a":                           {given: "old/a old/a/key.pem"},
		"cert issue web --out link/a --config-dir old":          {kept: "old/a old/a/key.pem"},
		"cert issue web --out old/a --state-dir link":           {kept: "old/a old/a/key.pem"},
		"cert issue web --out s-certs/a --state-dir s":          {kept: "s-certs s-certs/a/key.pem"},
	} {
		t.Run(args, func(t *testing.T) {
			a := sudoApp(t)
			if err := errors.Join(os.Mkdir("old", 0o755), os.Symlink("old", "link")); err != nil {
				t.Fatal(err)
			}
			if code, _, errs := a.do(t, strings.Fields(args)...); code != exit.Done || strings.Contains(errs, "warning") {
				t.Fatalf("exit %d: %s", code, errs)
			}
			wantOwner(t, callerID, c.given)
			wantOwner(t, 0, ". old link "+c.kept)
		})
	}
}

func TestSudo_GivesNothingThatExisted(t *testing.T) {
	for path, meanwhile := range map[string]func() error{
		"old/file":   func() error { return nil },
		"symbolic":   func() error { return os.Symlink("old/file", "symbolic") },
		"hard":       func() error { return os.Link("old/file", "hard") },
		"new/file":   func() error { return os.Symlink("old", "new") },
		"a/old/file": func() error { return errors.Join(os.Rename("a", "b"), os.Symlink(".", "a")) },
	} {
		t.Run(path, func(t *testing.T) {
			a := sudoApp(t)
			err := errors.Join(os.MkdirAll("a/old", 0o755), os.Mkdir("old", 0o755), os.WriteFile("old/file", nil, 0o600))
			give := a.forCaller(path)
			if err := errors.Join(err, meanwhile()); err != nil {
				t.Fatal(err)
			}
			give()
			wantOwner(t, 0, "old old/file")
		})
	}
}

func TestSudo_LeavesSystemDirectoriesToRoot(t *testing.T) {
	a := &app{global: globals{stateDir: "/srv/state", configDir: "/srv/config", runDir: "/srv/run"}}
	for _, c := range []struct {
		dir   string
		owner uint32
		want  bool
	}{
		{"/etc/muster", 0, false}, {"/var/lib/muster", 105, false}, {"/root", 0, false}, {"/srv/config", callerID, false},
		{"/var/lib/jenkins", callerID, true}, {"/mnt/usb", 0, true}, {"/etcd", 0, true}, {"/srv/state2", 0, true},
	} {
		p := newPath{base: c.dir, missing: []string{"file"}}
		if p.stat.Uid = c.owner; a.mayGive(p, callerID) != c.want {
			t.Errorf("want %+v", c)
		}
	}
}
