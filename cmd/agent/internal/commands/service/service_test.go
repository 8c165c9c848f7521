package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/systemd"
)

// asRoot lets the commands through to a host that notes what is done to it.
func asRoot(a *clitest.Harness, s *clitest.Steps, err error) {
	a.Service.IsRoot = func() bool { return true }
	note := func(what string) func(context.Context) error {
		return func(context.Context) error { s.Note(what); return err }
	}
	a.Service.Start, a.Service.Stop, a.Service.Restart = note("start"), note("stop"), note("restart")
	a.Service.Install = func(_ context.Context, bin string) (bool,
		error) {
		s.Note("install " + bin)
		return err == nil, err
	}
	a.Service.Uninstall = func(context.Context) (bool, error) { s.Note("uninstall"); return err == nil, err }
}

func TestServiceVerbs(t *testing.T) {
	refused := &systemd.RefusedError{Why: "it was installed by the package", Hint: "use apt"}
	for name, c := range map[string]struct {
		args  string
		fails error
		steps []string
		code  int
		out   string
		err   string
	}{
		"install": {args: "install", steps: []string{"install /usr/bin/agent"},
			out: "The service is installed and running, and will start at every boot"},
		"install refused": {args: "install", fails: fmt.Errorf("look: %w", refused),
			steps: []string{"install /usr/bin/agent"}, code: exit.Refused,
			err: "agent: service install: look: it was installed by the package\n  hint: use apt\n"},
		"install, no space": {args: "install", fails: errors.New("no space"),
			steps: []string{"install /usr/bin/agent"}, code: exit.Failed,
			err: "agent: service install: no space\n  hint: if the error above does not show the cause, run " +
				"\"systemctl status muster\""},
		"install, no system": {args: "install", fails: fmt.Errorf("look: %w", systemd.ErrNoSystemd),
			steps: []string{"install /usr/bin/agent"}, code: exit.Failed, err: "--foreground"},
		"uninstall": {args: "uninstall", steps: []string{"uninstall"},
			out: "/etc/muster and /var/lib/muster were kept.\n"},
		"uninstall refused": {args: "uninstall", fails: refused, steps: []string{"uninstall"}, code: exit.Refused,
			err: "use apt"},
		"start": {args: "start", steps: []string{"start"}, out: "The service is running\n"},
		"start fails": {args: "start", fails: errors.New("it is failed"), steps: []string{"start"},
			code: exit.Failed, err: "agent: service start: it is failed\n  hint: "},
		"stop":        {args: "stop", steps: []string{"stop"}, out: "The service is stopped\n"},
		"restart now": {args: "restart --now", steps: []string{"restart"}, out: "The service was restarted\n"},
	} {
		t.Run(name, func(t *testing.T) {
			a, did := newTestApp(t), new(clitest.Steps)
			asRoot(a, did, c.fails)
			code, out, errs := a.Do(t, strings.Fields("service "+c.args)...)
			if code != c.code || !strings.Contains(out, c.out) || !strings.Contains(errs, c.err) ||
				(c.err == "") != (errs == "") {
				t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
			}
			if got := did.List(); !reflect.DeepEqual(got, c.steps) {
				t.Errorf("did %q, want %q", got, c.steps)
			}
		})
	}
}

func TestServiceNothingChanged(t *testing.T) {
	for command, want := range map[string]string{"install": "already installed and running. Nothing was changed.\n",
		"uninstall": "not installed. Nothing was changed.\n"} {
		a := newTestApp(t)
		asRoot(a, new(clitest.Steps), nil)
		a.Service.Install = func(context.Context, string) (bool, error) { return false, nil }
		a.Service.Uninstall = func(context.Context) (bool, error) { return false, nil }
		if code, out, errs := a.Do(t, "service", command); code != exit.Done || !strings.HasSuffix(out, want) ||
			errs != "" {
			t.Errorf("%s: exit %d, stdout %q, stderr %q", command, code, out, errs)
		}
	}
}

func TestServiceNeedsRoot(t *testing.T) {
	for _, command := range []string{"install", "uninstall", "start", "stop", "restart --now"} {
		a, did := newTestApp(t), new(clitest.Steps)
		asRoot(a, did, nil)
		a.Service.IsRoot = func() bool { return false }
		code, out, errs := a.Do(t, strings.Fields("service "+command)...)
		what, _, _ := strings.Cut(command, " ")
		if want := "agent: service " + what + ": only root can change the service\n  hint: sudo agent service " +
			command +
			"\n"; code != exit.Failed || out != "" || errs != want {
			t.Errorf("%s: exit %d, stdout %q\ngot  %q\nwant %q", command, code, out, errs, want)
		}
		if got := did.List(); got != nil {
			t.Errorf("%s: did %q", command, got)
		}
	}
}

func TestServiceStatus(t *testing.T) {
	runs := systemd.State{Load: "loaded", Unit: "/usr/lib/systemd/system/muster.service", Enabled: "enabled",
		Active: "active", Sub: "running",
		Result: "success", Text: "join/standby: all seats are taken", PID: 77, Restarts: 2}
	for name, c := range map[string]struct {
		state systemd.State
		code  int
		want  string
	}{
		"runs": {runs, exit.Done, "service   active (running), process 77, restarted 2 times by systemd\nunit     " +
			" /usr/lib/systemd/system/muster.service\n" +
			"at boot   enabled\nstatus    join/standby: all seats are taken\n"},
		"ended": {systemd.State{Load: "loaded", Unit: "/u", Enabled: "disabled", Active: "inactive",
			Sub: "dead", Result: "success", Text: "last words"}, exit.NoAgent,
			"service   inactive (dead)\nunit      /u\nat boot   disabled\n"},
		"fails": {systemd.State{Load: "loaded", Unit: "/u", Active: "activating", Sub: "auto-restart",
			Result: "watchdog", Restarts: 1}, exit.NoAgent,
			"service   activating (auto-restart): watchdog, restarted 1 time by systemd\nunit      /u\nat " +
				"boot   -\n"},
		"not installed": {systemd.State{Load: "not-found", Active: "inactive", Sub: "dead", Result: "success"},
			exit.NoAgent, "service   not installed\n"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newTestApp(t)
			a.Service.State = func(context.Context) (systemd.State, error) { return c.state, nil }
			if code, out, errs := a.Do(t, "service", "status"); code != c.code || out != c.want || errs != "" {
				t.Errorf("exit %d, stderr %q\n%s\nwant\n%s", code, errs, out, c.want)
			}
		})
	}
	t.Run("unknown", func(t *testing.T) {
		a := newTestApp(t)
		a.Service.State = func(context.Context) (systemd.State,
			error) {
			return systemd.State{}, errors.New("access denied")
		}
		if code, out, errs := a.Do(t, "service", "status"); code != exit.Failed || out != "" ||
			!strings.Contains(errs, "agent: service status: access denied\n") {
			t.Errorf("exit %d, stdout %q, stderr %q", code, out, errs)
		}
	})
}

func TestServiceStatusAsJSON(t *testing.T) {
	for want, state := range map[string]systemd.State{
		`{"installed":true,"unit":"/u","enabled":"enabled","active":"active","sub":"running","result":"success",` +
			`"restarts":0,"pid":77,"says":"row"}`: {Load: "loaded", Unit: "/u", Enabled: "enabled",
			Active: "active", Sub: "running", Result: "success", Text: "row", PID: 77},
		`{"installed":true,"unit":"/u","enabled":"disabled","active":"inactive","sub":"dead","result":"success",` +
			`"restarts":1,"pid":null,"says":null}`: {Load: "loaded", Unit: "/u", Enabled: "disabled",
			Active: "inactive", Sub: "dead", Result: "success", Text: "last words", Restarts: 1},
		`{"installed":false,"unit":null,"enabled":null,"active":"inactive","sub":"dead","result":null,` +
			`"restarts":0,"pid":null,"says":null}`: {Load: "not-found", Active: "inactive", Sub: "dead",
			Result: "success"},
	} {
		a := newTestApp(t)
		a.Service.State = func(context.Context) (systemd.State, error) { return state, nil }
		code, out, _ := a.Do(t, "service", "status", "-o", "json")
		if wanted := map[bool]int{true: exit.Done, false: exit.NoAgent}[state.Up()]; code != wanted {
			t.Errorf("exit %d, want %d", code, wanted)
		}
		var got, wanted any
		if err := json.Unmarshal([]byte(out), &got); err != nil {
			t.Fatal(err)
		}
		if err := json.Unmarshal([]byte(want), &wanted); err != nil {
			t.Fatal(err)
		}
		if !reflect.DeepEqual(got, wanted) {
			t.Errorf("got  %s\nwant %s", out, want)
		}
	}
}

func TestServicePrint(t *testing.T) {
	for args, unit := range map[string]string{
		"":                                   systemd.Unit,
		"--bin /usr/bin/agent":               systemd.Unit,
		"--bin /usr/bin/agent --unit muster": systemd.Unit,
		"--unit muster-profile":              systemd.ProfileUnit,
		"--unit=muster-profile --bin=/usr/bin/agent": systemd.ProfileUnit,
		"--unit muster-quorum":                       systemd.QuorumUnit,
		"--unit muster-quorum.target":                systemd.QuorumTarget,
	} {
		want, err := systemd.Text(unit, "/usr/bin/agent")
		if err != nil {
			t.Fatal(err)
		}
		code, out, errs := newTestApp(t).Do(t, append([]string{"service", "print"}, strings.Fields(args)...)...)
		if code != exit.Done || out != want || errs != "" {
			t.Errorf("%q: exit %d, stderr %q\n%s", args, code, errs, out)
		}
	}
}

func TestServiceWrongUsage(t *testing.T) {
	for args, want := range map[string]string{
		"service frob":                    `agent: service: unknown command "frob"`,
		"service instal":                  `did you mean "agent service install"?`,
		"service install muster":          `agent: service install: takes no argument, got "muster"`,
		"service restart --timeout 0s":    `agent: service restart: --timeout 0s: must be greater than 0`,
		"service restart --now --no-wait": `agent: service restart: --now and --no-wait cannot be combined`,
		"service print --bin agent":       `agent: service print: cannot write a unit for "agent": the path must be absolute`,
		"service print --bin /a%b":        `the path may contain only letters`,
		"service print --unit etcd":       `accepted: muster-quorum.target, muster-quorum, muster-reboot, muster-reboot.timer, `,
		"service status -o xml":           `accepted: table, json`,
	} {
		code, out, errs := newTestApp(t).Do(t, strings.Fields(args)...)
		if code != exit.BadUsage || out != "" || !strings.Contains(errs, want) ||
			!strings.Contains(errs, "\n  hint: ") {
			t.Errorf("%s: exit %d, stdout %q, stderr %q", args, code, out, errs)
		}
	}
}
