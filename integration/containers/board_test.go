package containers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"muster/integration/outside"
	"muster/internal/testtier"
)

// TestIdle is a board with the package and no profile that can be used, until there is one, and again afterwards.
func TestIdle(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 1, installed(t, suite(t)))
	b := f.Board(1)
	b.PowerOn()
	awaitText(t, b, "needs a profile", "agent join --profile FILE", "muster.yaml")
	if got := must(t, b, "systemctl", "status", "--no-pager", "muster"); !strings.Contains(got,
		"Status: \"needs a profile") {
		t.Errorf("systemctl status:\n%s", got)
	}

	good := newProfile(t, b, "--cluster", "lab", "--boards", "1")
	bad := append([]byte("quorm: 3\n"), good...)
	b.WriteFile(bootProfile, bad, 0o644)
	b.Reboot()
	awaitText(t, b, "needs a profile", bootProfile+":1: quorm")
	if got := must(t, b, "journalctl", "--no-pager", "-u", "muster-profile"); !strings.Contains(got,
		"muster.yaml:1: quorm") {
		t.Errorf("no line and key of the bad profile in the journal:\n%s", got)
	}
	b.WriteFile(bootProfile, good, 0o644)
	b.Reboot()
	goodIsKept(t, b, bad, awaitPlaces(t, "a good one", 1, b))

	// A bad one in place, e.g. after an edit: the board stays in its fleet, and warns with line and key.
	b.WriteFile(placeProfile, bad, 0o640)
	must(t, b, "chgrp", "_muster", placeProfile)
	must(t, b, "systemctl", "restart", "muster")
	awaitText(t, b, "the cluster has a quorum", "profile.yaml: quorm (line 1)")
	b.WriteFile(placeProfile, []byte("cluster: [\n"), 0o640)
	b.Reboot()
	awaitText(t, b, "the cluster has a quorum", "profile.yaml:2: is not valid YAML", "the last profile that worked")
	must(t, b, "agent", "etcdctl", "put", "key", "value")
}

// awaitText waits until the service runs and says all these words about itself.
func awaitText(t *testing.T, b *Board, words ...string) {
	t.Helper()
	eventually(t, "systemctl status says "+words[0], func(ctx context.Context) error {
		text := shows(ctx, b, "StatusText")
		for _, word := range words {
			if !strings.Contains(text, word) {
				return fmt.Errorf("no %q in %q", word, text)
			}
		}
		return nil
	})
	mustShow(t, b, map[string]string{"ActiveState": "active", "SubState": "running"})
}

// goodIsKept puts a bad profile, and one of another fleet, on the boot partition of a board with a good one, which
// stays in place.
func goodIsKept(t *testing.T, b *Board, bad []byte, founded []outside.Status) {
	kept := must(t, b, "cat", placeProfile)
	foreign := newProfile(t, b, "--cluster", "other", "--boards", "1")
	for _, test := range []struct {
		name, says string
		profile    []byte
	}{{"bad", bootProfile + ":1: quorm", bad}, {"foreign", `cluster "other"`, foreign}} {
		b.WriteFile(bootProfile, test.profile, 0o644)
		b.Reboot()
		mustBeSame(t, founded, awaitPlaces(t, "the good one is kept beside a "+test.name+" one", 1, b))
		if got := must(t, b, "cat", placeProfile); got != kept {
			t.Errorf("the profile in place changed to:\n%s", got)
		}
		for _, said := range []string{
			must(t, b, "journalctl", "--no-pager", "-b", "-u", "muster-profile"), must(t, b, "agent", "status"),
		} {
			if !strings.Contains(said, test.says) {
				t.Errorf("no %q in:\n%s", test.says, said)
			}
		}
	}
}

// TestJoin is the command line on a board that has the package and no profile yet.
func TestJoin(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 1, installed(t, suite(t)))
	b := f.Board(1)
	b.PowerOn()
	lab := newProfile(t, b, "--cluster", "lab", "--boards", "1")
	b.WriteFile("/root/lab.yaml", lab, 0o600)
	b.WriteFile("/root/other.yaml", newProfile(t, b, "--cluster", "other", "--boards", "1"), 0o600)
	b.WriteFile("/root/bad.yaml", append([]byte("quorm: 3\n"), lab...), 0o600)
	b.WriteFile("/tmp/lab.yaml", lab, 0o644)

	fails(t, b, 2, []string{"--profile", "hint"}, "agent", "join")
	fails(t, b, 2, []string{"bad.yaml:1: quorm"}, "agent", "join", "--profile", "/root/bad.yaml")
	fails(t, b, 1, []string{"root"}, "setpriv", "--reuid=nobody", "--clear-groups", "agent", "join", "--profile",
		"/tmp/lab.yaml")
	if _, _, code := b.Exec(t.Context(), "test", "-e", placeProfile); code == 0 {
		t.Fatal("a join that failed put a profile in place")
	}

	// Its output goes to no terminal.
	out := must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	if !strings.Contains(out, "voter") || strings.ContainsAny(out, "\x1b\r") {
		t.Errorf("join prints %q", out)
	}
	mustShow(t, b, map[string]string{"ActiveState": "active", "UnitFileState": "enabled"})
	before := shows(t.Context(), b, "MainPID")
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	mustShow(t, b, map[string]string{"MainPID": before})
	if got := must(t, b, "stat", "-c", "%a %U:%G", placeProfile); got != "640 root:_muster" {
		t.Errorf("the profile is %s", got)
	}
	fails(t, b, 5, []string{`"lab"`, `"other"`}, "agent", "join", "--profile", "/root/other.yaml")
	mustShow(t, b, map[string]string{"MainPID": before})

	b.PowerCut()
	b.Wipe()
	b.PowerOn()
	interruptJoin(t, b, newProfile(t, b, "--cluster", "lab", "--boards", "3"))
}

// interruptJoin ends a join that waits for two more boards.
func interruptJoin(t *testing.T, b *Board, profile []byte) {
	b.WriteFile("/root/three.yaml", profile, 0o600)
	fails(t, b, 4, []string{"3 are needed"}, "agent", "join", "--profile", "/root/three.yaml", "--timeout", "1s")

	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	cmd, err := b.Command(ctx, "agent", "join", "--profile", "/root/three.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var stdout, stderr strings.Builder
	said := make(chan struct{}, 1)
	cmd.Stdout, cmd.Stderr = notify{&stdout, said}, &stderr
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	select {
	case <-said:
	case <-ctx.Done():
		t.Fatal("a join that waits says nothing")
	}
	must(t, b, "pkill", "--signal", "INT", "--full", "^agent join")
	err = cmd.Wait()
	if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(stderr.String(), "interrupted") ||
		!strings.Contains(stderr.String(), "hint: the service keeps running") {
		t.Errorf("interrupted join: %v, %q, %q", err, stdout.String(), stderr.String())
	}
	mustShow(t, b, map[string]string{"ActiveState": "active", "UnitFileState": "enabled"})
}

// notify passes on what is written, and tells of the first time.
type notify struct {
	to   *strings.Builder
	said chan struct{}
}

func (n notify) Write(p []byte) (int, error) {
	select {
	case n.said <- struct{}{}:
	default:
	}
	return n.to.Write(p)
}

// TestSurvives is what systemd does for an agent that hangs, dies or is replaced.
func TestSurvives(t *testing.T) {
	testtier.Long(t)
	t.Parallel()
	f := New(t, 1, installed(t, suite(t)))
	b := f.Board(1)
	b.PowerOn()
	b.WriteFile("/root/lab.yaml", newProfile(t, b, "--cluster", "lab", "--boards", "1"), 0o600)
	must(t, b, "agent", "join", "--profile", "/root/lab.yaml")
	// Shorter times than the unit has: a test that waits for a minute shows no more.
	b.WriteFile("/etc/systemd/system/muster.service.d/test.conf",
		[]byte("[Service]\nWatchdogSec=3s\n"), 0o644)
	must(t, b, "systemctl", "daemon-reload")
	must(t, b, "systemctl", "restart", "muster")
	awaitPlaces(t, "with a short watchdog", 1, b)
	t.Run("etcd is the OOM killer's first choice", func(t *testing.T) {
		agent := shows(t.Context(), b, "MainPID")
		child := strings.TrimSpace(must(t, b, "sh", "-c", "cat /proc/"+agent+"/task/*/children"))
		must(t, b, "sh", "-c", "test $(cat /proc/"+child+"/oom_score_adj) -gt $(cat /proc/"+agent+"/oom_score_adj)")
		if owner := strings.TrimSpace(must(t, b, "stat", "--format=%U", "/proc/"+child+"/environ")); owner != "root" {
			t.Errorf("etcd may dump core with its keys: its memory belongs to %s", owner)
		}
	})
	t.Run("watchdog", func(t *testing.T) {
		before := shows(t.Context(), b, "MainPID")
		stopProcess(t, b, before)
		awaitRestart(t, b, before)
		if got := must(t, b, "journalctl", "--no-pager", "-u", "muster"); !strings.Contains(got, "Watchdog timeout") {
			t.Errorf("restarted, but not by the watchdog:\n%s", lastLines(got, 20))
		}
		awaitPlaces(t, "after the watchdog", 1, b)
	})
	t.Run("25 kills", func(t *testing.T) {
		client := f.writeOn(b)
		for range 25 {
			before := shows(t.Context(), b, "MainPID")
			must(t, b, "rm", "-f", "/run/muster/running") // else each agent pauses for 2 s: systemd.Begin
			must(t, b, "kill", "-KILL", before)
			awaitRestart(t, b, before)
		}
		awaitPlaces(t, "after 25 kills", 1, b)
		await(t, "the crashes are reported", []*Board{b}, outside.Reports("agent/crashes"), outside.HealthIs("broken"))
		must(t, b, "agent", "etcdctl", "put", "after", "kills")
		client.mustNotBeRefused()
	})
	t.Run("replaced under its feet", func(t *testing.T) { etcdAfterUpgrade(t, b) })
}

func awaitRestart(t *testing.T, b *Board, before string) {
	t.Helper()
	eventually(t, "an agent after process "+before, func(ctx context.Context) error {
		if pid, state := shows(ctx, b, "MainPID"), shows(ctx, b, "ActiveState"); pid == before || pid == "0" ||
			state != "active" {
			return fmt.Errorf("MainPID %s, %s", pid, state)
		}
		return nil
	})
}

// etcdAfterUpgrade replaces the program without a restart and kills etcd: the old agent starts it again, from a file
// that has no name any more.
func etcdAfterUpgrade(t *testing.T, b *Board) {
	before := shows(t.Context(), b, "MainPID")
	// As policy-rc.d(8) has it on a board whose owner restarts services himself.
	b.WriteFile("/usr/sbin/policy-rc.d", []byte("#!/bin/sh\nexit 101\n"), 0o755)
	install(t, b, secondVersion)
	mustShow(t, b, map[string]string{"MainPID": before})
	etcd := must(t, b, "pgrep", "--parent", before)
	must(t, b, "kill", "-KILL", etcd)
	eventually(t, "an etcd after process "+etcd, func(ctx context.Context) error {
		now, _, _ := b.Exec(ctx, "pgrep", "--parent", before)
		if now = strings.TrimSpace(now); now == "" || now == etcd {
			return fmt.Errorf("etcd is %q", now)
		}
		return nil
	})
	awaitPlaces(t, "etcd of an agent whose program was replaced", 1, b)
	mustShow(t, b, map[string]string{"MainPID": before})
	must(t, b, "rm", "/usr/sbin/policy-rc.d")
}
