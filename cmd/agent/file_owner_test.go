package main

import (
	"errors"
	"os"
	"strings"
	"syscall"
	"testing"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/sudo"
)

const callerID = 4321

func sudoApp(t *testing.T) *clitest.Harness {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	a, _ := newTestApp(t).WithIssuer(t)
	a.Environ = append(a.Environ, "SUDO_UID=4321", "SUDO_GID=4321")
	a.Global = cli.Globals{StateDir: "state", ConfigDir: "config", RunDir: "run"}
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
		"cert issue web --out a/b":                {given: "a a/b a/b/key.pem"},
		"owner new --no-passphrase --key a/b.key": {given: "a a/b.key a/b.pub"},
		"report old/r":                            {given: "old/r"},
		"profile show --full --out p " + clitest.WriteProfile(t, "lab"): {given: "p"},
		"cert issue web --out old":                                      {given: "old/key.pem"},
		"cert issue web --out link/a":                                   {given: "old/a old/a/key.pem"},
		"cert issue web --out link/a --config-dir old":                  {kept: "old/a old/a/key.pem"},
		"cert issue web --out old/a --state-dir link":                   {kept: "old/a old/a/key.pem"},
		"cert issue web --out s-certs/a --state-dir s":                  {kept: "s-certs s-certs/a/key.pem"},
	} {
		t.Run(args, func(t *testing.T) {
			a := sudoApp(t)
			if err := errors.Join(os.Mkdir("old", 0o755), os.Symlink("old", "link")); err != nil {
				t.Fatal(err)
			}
			if code, _, errs := a.Do(t, strings.Fields(args)...); code != exit.Done ||
				strings.Contains(errs, "warning") {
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
			err := errors.Join(os.MkdirAll("a/old", 0o755), os.Mkdir("old", 0o755),
				os.WriteFile("old/file", nil, 0o600))
			give := sudo.ForCaller(a.App, path)
			if err := errors.Join(err, meanwhile()); err != nil {
				t.Fatal(err)
			}
			give()
			wantOwner(t, 0, "old old/file")
		})
	}
}
