package main

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"muster/agent"
	"muster/agent/placing"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

// Before the daemon holds the state directory nothing may be touched: another
// agent could be running on it.
func TestJoinForegroundLeavesTheProfileToTheDaemon(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	for _, c := range []struct {
		err  error
		code int
		want string
	}{
		{nil, exit.Done, ""},
		{fmt.Errorf("control socket: %w", &fs.PathError{Op: "open", Path: "/run/x", Err: fs.ErrNotExist}), exit.Failed,
			"control socket"},
		{profiles.Problems{{File: "f", Line: 1, What: "is wrong"}, {File: "f", Line: 2, What: "is odd"}}, exit.BadUsage,
			"f:1: is wrong\nf:2: is odd\nagent: join: the profile is not valid: 2 problems\n"},
		{&placing.ForeignFleetError{Has: profiles.Fleet{Cluster: "barn"}, Wants: profiles.Fleet{Cluster: "lab"}},
			exit.Refused, "agent: join: this board belongs to cluster \"barn\""},
		{fmt.Errorf("%w: /s", agent.ErrSecondAgent), exit.Refused,
			"agent: join: another agent is already using this state directory: /s\n"},
	} {
		a := newTestApp(t)
		a.Daemon.Place = func(string, string, string) (bool, error) {
			t.Error("the profile was placed")
			return false,
				nil
		}
		given := ""
		a.Daemon.RunAgent = func(_ context.Context, config agent.Config) error { given = config.Profile; return c.err }
		code, _, errs := a.Do(t, "join", "--foreground", "--profile", path)
		if code != c.code || given != path || !strings.Contains(errs, c.want) || c.want == "" && errs != "" {
			t.Errorf("%v: exit %d, want %d; profile %q, stderr %q", c.err, code, c.code, given, errs)
		}
	}
	a := newTestApp(t)
	a.Daemon.RunAgent = func(_ context.Context, config agent.Config) error {
		if config.Profile != "" {
			t.Errorf("run brings the profile %q", config.Profile)
		}
		return nil
	}
	if code, _, errs := a.Do(t, "run"); code != exit.Done {
		t.Errorf("exit %d: %s", code, errs)
	}
}

func TestUnknownKeyIsRefusedWithAWordOnVersions(t *testing.T) {
	path := clitest.WriteProfile(t, "lab")
	text, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, append(text, "future_key: 1\n"...), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"profile", "check", path}, {"join", "--profile", path}} {
		code, _, errs := newTestApp(t).Do(t, args...)
		if code != exit.BadUsage || !strings.Contains(errs, "future_key: unknown key") ||
			!strings.Contains(errs, "newer version of Muster than this one ("+buildVersion()+")") {
			t.Errorf("%q: exit %d: %s", args, code, errs)
		}
	}
}
