package sshinstall

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster/cmd/agent/internal/via"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := filepath.Join(dir, name)
		err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o755))
		if err != nil {
			t.Fatal(err)
		}
	}
}

// localShell is a session with this computer's sh, after a greeting without a line end. The functions of host.sh see
// the files below root. The scenarios in integration/containers use real servers and sudo.
func localShell(t *testing.T, files map[string]string) (s *shell, root string) {
	t.Helper()
	root = t.TempDir()
	writeFiles(t, root, files)
	writeFiles(t, root, map[string]string{"bin/ssh": "#!/bin/sh\nprintf 'arch s390x'\nexec sh\n"})
	t.Setenv("PATH", root+"/bin:"+os.Getenv("PATH"))
	s, err := connect(t.Context(), via.Config{Host: "pi", Environ: append(os.Environ(), "MUSTER_TEST_ROOT="+root)}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	if err := s.defineFunctions(t.Context()); err != nil {
		t.Fatal(err)
	}
	return s, root
}

func TestUnreadInputIsNotRunAsCommands(t *testing.T) {
	s, root := localShell(t, nil)
	_, err := s.feedText(t.Context(), "echo no; exit 3", strings.Repeat("touch "+root+"/ran\n", 20000))
	if failed, ok := errors.AsType[*scriptError](err); !ok || failed.code != 3 || failed.Error() != "no" {
		t.Errorf("got %v", err)
	}
	if said, err := s.run(t.Context(), "ls "+root); err != nil || said != "bin" {
		t.Errorf("afterwards: %q, %v", said, err)
	}
}

func TestEndedSessionGivesTheWordsOfSSH(t *testing.T) {
	s, _ := localShell(t, nil)
	_, err := s.send(t.Context(), `printf 'Broken\033pipe\n' >&2; exit 255`)
	_, again := s.run(t.Context(), "true")
	if err == nil || !strings.HasPrefix(err.Error(), "Broken") || strings.Contains(err.Error(), "\x1b") ||
		again != err {
		t.Errorf("got %q, then %q", err, again)
	}
}

func TestDamagedPackageIsNotKept(t *testing.T) {
	s, root := localShell(t, nil)
	for _, test := range []struct{ sent, kept string }{{"pack", ""}, {"package", "muster_1.0.deb"}} {
		_, err := s.feedText(t.Context(), "receive 1.0 "+sum("package"), test.sent)
		kept, _ := s.run(t.Context(), "ls "+root+"/var/lib/muster-upgrade")
		if kept != test.kept || (err == nil) != (test.kept != "") {
			t.Errorf("%s: the host has %q: %v", test.sent, kept, err)
		}
	}
}

func TestJoinGetsOnlyAWholeProfile(t *testing.T) {
	s, root := localShell(t, map[string]string{
		"usr/bin/agent": "#!/bin/sh\ncat >\"$0.input\"\necho progress\necho 'agent: warning: w' >&2\n"})
	const profile = "cluster: läb\nsecret: '$(x) \\n %s'\n\n"
	join := fmt.Sprint("join_fleet ", len(profile))
	input := filepath.Join(root, "usr/bin/agent.input")
	_, err := s.feedText(t.Context(), join, profile[:len(profile)-1])
	if _, missing := os.Stat(input); err == nil || missing == nil {
		t.Errorf("a profile that was cut short has reached join: %v", err)
	}
	warnings, err := s.feedText(t.Context(), join, profile)
	if got, _ := os.ReadFile(input); err != nil || string(got) != profile || warnings != "agent: warning: w" {
		t.Errorf("join has read %q, and warned %q: %v", got, warnings, err)
	}
}

func TestHostFacts(t *testing.T) {
	own := newProfile(t, "lab", 3)
	const controllers = "sys/fs/cgroup/cgroup.controllers"
	type found struct{ etcd, noCgroup, ownSecret, damaged bool }
	for name, test := range map[string]struct {
		files map[string]string
		want  found
	}{
		"nothing known": {},
		"etcd": {map[string]string{"proc/7/comm": "etcd\n", "proc/7/cmdline": "etcd\x00--name\x00a\x00"},
			found{etcd: true}},
		"etcd's gateway": {map[string]string{"proc/7/comm": "etcd\n", "proc/7/cmdline": "etcd\x00gateway\x00"},
			found{}},
		"cgroup disabled": {map[string]string{"proc/cgroups": "cpu\t0\t9\t1\nmemory\t0\t9\t0\n"},
			found{noCgroup: true}},
		"cgroup enabled": {map[string]string{"proc/cgroups": "memory\t0\t9\t1\n", controllers: "cpu\n"}, found{}},
		"no controller":  {map[string]string{controllers: "cpu io pids\n"}, found{noCgroup: true}},
		"controller":     {map[string]string{controllers: "cpu memory pids\n"}, found{}},
		"profile, no agent": {map[string]string{"etc/muster/profile.yaml": string(own.Portable())},
			found{ownSecret: true}},
		"damaged record": {map[string]string{"var/lib/muster/board.json": "{\n"}, found{damaged: true}},
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := localShell(t, test.files)
			said, err := s.run(t.Context(), "facts")
			if err != nil || strings.Contains(said, "mst1-") {
				t.Fatalf("%v: %s", err, said)
			}
			f := parseFacts(said)
			got := found{f.runsEtcd, f.noMemoryCgroup, f.secretHash == secretHash(own), f.damaged}
			if got != test.want {
				t.Errorf("got %+v, want %+v, from:\n%s", got, test.want, said)
			}
		})
	}
}

func TestParseFacts(t *testing.T) {
	for said, want := range map[string]facts{
		"arch \npackage \nfree \n":                    {free: -1},
		"arch armhf\nsystemd 257 (257.8-1)\nfree 2\n": {arch: "armhf", systemd: 257, free: 2048},
		"package installed 1.0\nactive\n":             {free: -1, version: "1.0", complete: true, active: true},
		"package triggers-pending 1.0\n":              {free: -1, version: "1.0", complete: true},
		"package half-configured 1.0\n":               {free: -1, version: "1.0"},
		"package config-files 1.0\nsecret " + sum(""): {free: -1, hasProfile: true},
		"boot b\nhostname pi\nwritable\nsetup-begun\nx y": {free: -1, boot: "b", hostname: "pi",
			writable: true, setupBegun: true},
	} {
		if got := parseFacts(said); got != want {
			t.Errorf("%q: got %+v, want %+v", said, got, want)
		}
	}
}
