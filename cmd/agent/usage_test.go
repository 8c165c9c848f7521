package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"muster/agent"
	"muster/agent/control"
	"muster/agent/placing"
	"muster/cmd/agent/internal/agenttest"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/clitest"
	"muster/cmd/agent/internal/exit"
	"muster/profiles"
)

func TestWrongUsage(t *testing.T) {
	for _, c := range []struct {
		args string
		want string // first line of stderr
		hint string // part of the second
	}{
		{"frobnicate", `agent: unknown command "frobnicate"`, `"agent --help" for a list of commands`},
		{"stauts", `agent: unknown command "stauts"`, `did you mean "agent status"?`},
		{"stat", `agent: unknown command "stat"`, `did you mean "agent status"?`},
		{"--bogus status", `agent: unknown flag: --bogus`, `"agent --help"`},
		{"status --bogus", `agent: status: unknown flag: --bogus`, `"agent status --help"`},
		{"status extra", `agent: status: takes no argument, got "extra"`, `"agent status --help"`},
		{"status -o xml", `agent: status: invalid argument "xml" for "-o, --output" flag: accepted: table, json`,
			`"agent status --help"`},
		{"status -o json --watch", `agent: status: --watch and -o json cannot be used together`,
			`leave one of them out`},
		{"status --run-dir=", `agent: status: --run-dir is empty`, `--help`},
		{"status --log-level loud",
			`agent: status: invalid argument "loud" for "--log-level" flag: accepted: trace, debug, info, warn, error`,
			`--help`},
		{"join", `agent: join: --profile FILE is missing`, `"agent init"`},
		{"join --profile x --timeout soon",
			`agent: join: invalid argument "soon" for "--timeout" flag: must be a duration like "30s" or "5m"`,
			`--help`},
		{"join --profile x --timeout 0s", `agent: join: --timeout 0s: must be greater than 0`, `5m`},
		{"join --profile x --foreground --no-wait", `agent: join: --foreground and --no-wait cannot be used together`,
			`remove`},
		{"join --profile x --name a", `agent: join: --name needs --foreground`, `--foreground`},
		{"join --profile /does/not/exist",
			`agent: join: cannot read profile: open /does/not/exist: no such file or directory`,
			`"agent init"`},
		{"join --from-boot --profile x", `agent: join: --from-boot and --profile cannot be used together`,
			`"agent join --help"`},
		{"join --from-boot --no-wait", `agent: join: --from-boot and --no-wait cannot be used together`,
			`"agent join --help"`},
		{"leave", `agent: leave: cannot ask for confirmation: not running in a terminal`, `add --yes`},
		{"leave lab --yes", `agent: leave: takes no argument, got "lab"`, `"agent leave --help"`},
		{"leave --yes --timeout 0s", `agent: leave: --timeout 0s: must be greater than 0`, `5m`},
		{"yield", `agent: yield: cannot ask for confirmation: not running in a terminal`, `add --yes`},
		{"claim", `agent: claim: cannot ask for confirmation: not running in a terminal`, `add --yes`},
		{"yield --yes --timeout -1s", `agent: yield: --timeout -1s: must be greater than 0`, `5m`},
		{"join --foreground --profile x --address 10.0.0",
			`agent: join: --address 10.0.0: not an IP address that other boards can reach`, `IP address`},
		{"run --address 0.0.0.0", `agent: run: --address 0.0.0.0: not an IP address that other boards can reach`,
			`IP address`},
		{"run --address 10.0.0.1 --interface eth0", `agent: run: --address and --interface cannot be used together`,
			`remove`},
		{"profile frob", `agent: profile: unknown command "frob"`, `"agent profile --help"`},
		{"profile chek", `agent: profile: unknown command "chek"`, `did you mean "agent profile check"?`},
		{"profile check", `agent: profile check: takes one FILE, got 0 arguments`, `--help`},
		{"profile check /does/not/exist",
			`agent: profile check: cannot read profile: open /does/not/exist: no such file or directory`,
			`"agent init"`},
		{"profile show --out x", `agent: profile show: --out needs --join-only or --full`, `--help`},
		{"profile new --voters 0", `agent: profile new: --voters 0: must be greater than 0`, `--help`},
		{"completion", `agent: completion: specify one shell: bash, zsh or fish`, `--help`},
		{"completion tcsh", `agent: completion: specify one shell: bash, zsh or fish`, `--help`},
		{"help frob", `agent: help: unknown command "frob"`, `for a list of commands`},
		{"demo --boards 0", `agent: demo: --boards 0: must be between 1 and 15`, `--help`},
		{"demo --boards 99", `agent: demo: --boards 99: must be between 1 and 15`, `--help`},
	} {
		t.Run(c.args, func(t *testing.T) {
			code, out, errs := newTestApp(t).Do(t, strings.Fields(c.args)...)
			lines := strings.Split(strings.TrimSuffix(errs, "\n"), "\n")
			if code != exit.BadUsage || out != "" || len(lines) != 2 {
				t.Fatalf("exit %d, stdout %q, stderr:\n%s", code, out, errs)
			}
			if lines[0] != c.want {
				t.Errorf("got  %s\nwant %s", lines[0], c.want)
			}
			if !strings.HasPrefix(lines[1], "  hint: ") || !strings.Contains(lines[1], c.hint) {
				t.Errorf("hint %q lacks %q", lines[1], c.hint)
			}
		})
	}
}

func TestEnvironmentVariables(t *testing.T) {
	a := newTestApp(t)
	a.Environ = append(a.Environ, "MUSTER_LOG_LEVEL=loud")
	code, _, errs := a.Do(t, "version")
	if code != exit.BadUsage || !strings.HasPrefix(errs,
		`agent: version: environment variable MUSTER_LOG_LEVEL="loud": accepted: trace`) {
		t.Errorf("exit %d: %s", code, errs)
	}

	for _, c := range []struct {
		environ, args []string
		want          cli.Globals
	}{
		{nil, nil, cli.Globals{StateDir: "/var/lib/muster", ConfigDir: "/etc/muster", RunDir: "/run/muster",
			LogLevel: "info", LogFormat: "auto"}},
		{[]string{"MUSTER_STATE_DIR=/s", "MUSTER_CONFIG_DIR=/c", "MUSTER_RUN_DIR=/r", "MUSTER_LOG_LEVEL=debug",
			"MUSTER_LOG_FORMAT=json"}, nil,
			cli.Globals{StateDir: "/s", ConfigDir: "/c", RunDir: "/r",
				LogLevel: "debug", LogFormat: "json"}},
		{[]string{"MUSTER_STATE_DIR=/s", "MUSTER_LOG_LEVEL=debug"}, []string{"--state-dir", "/flag",
			"--log-level=warn"},
			cli.Globals{StateDir: "/flag", ConfigDir: "/etc/muster", RunDir: "/run/muster",
				LogLevel: "warn", LogFormat: "auto"}},
		{[]string{"MUSTER_STATE_DIR=/old", "MUSTER_STATE_DIR=/s", "MUSTER_RUN_DIR="}, nil,
			cli.Globals{StateDir: "/s", ConfigDir: "/etc/muster", RunDir: "/run/muster",
				LogLevel: "info", LogFormat: "auto"}},
	} {
		for _, before := range []bool{true, false} { // the flags may stand on either side of the command
			a := newTestApp(t)
			a.Environ = c.environ
			args := append([]string{"version"}, c.args...)
			if before {
				args = append(append([]string{}, c.args...), "version")
			}
			if code, _, errs := a.Do(t, args...); code != exit.Done {
				t.Fatalf("%q: exit %d: %s", args, code, errs)
			}
			if a.Global != c.want {
				t.Errorf("%q %q:\ngot  %+v\nwant %+v", c.environ, args, a.Global, c.want)
			}
		}
	}
}

func TestExitCodes(t *testing.T) {
	for _, c := range []struct {
		err  error
		code int
		hint string
	}{
		{errors.New("broken"), exit.Failed, ""},
		{fmt.Errorf("write: %w", fs.ErrPermission), exit.Failed, "run it as root"},
		{profiles.Problems{{File: "f", Line: 1, What: "is wrong"}}, exit.BadUsage, "profile check"},
		{fmt.Errorf("ask: %w", control.ErrNoAgent), exit.NoAgent, "systemctl status muster"},
		{fmt.Errorf("%w (%w)", control.ErrNoAgent, fs.ErrPermission), exit.NoAgent, "_muster"},
		{fmt.Errorf("run: %w", agent.ErrSecondAgent), exit.Refused, "stop the other agent"},
		{&placing.ForeignFleetError{Has: profiles.Fleet{Cluster: "barn"}, Wants: profiles.Fleet{Cluster: "lab"}},
			exit.Refused, "empty state directory"},
		{fmt.Errorf("%w: this board is the only voter", control.ErrRefused), exit.Refused, "nothing was changed"},
		{exit.New(exit.Timeout, errors.New("late"), "wait"), exit.Timeout, "wait"},
	} {
		a := newTestApp(t)
		a.Daemon.RunAgent = func(context.Context, agent.Config) error { return c.err }
		code, _, errs := a.Do(t, "run")
		if code != c.code || !strings.Contains(errs, "agent: run: ") || !strings.Contains(errs, c.hint) {
			t.Errorf("%v: exit %d, want %d; stderr %q", c.err, code, c.code, errs)
		}
		if c.hint == "" && strings.Contains(errs, "hint") {
			t.Errorf("%v: has a hint: %q", c.err, errs)
		}
	}
}

func TestNamesThatBoardsMayHave(t *testing.T) {
	for _, name := range []string{"a", "kitchen-1", "Kitchen_1.lan", "0", "-", strings.Repeat("a", 63)} {
		a := newTestApp(t)
		got := ""
		a.Daemon.RunAgent = func(_ context.Context, c agent.Config) error { got = c.Name; return nil }
		if code, _, errs := a.Do(t, "run", "--name", name); code != exit.Done || got != name {
			t.Errorf("%s: exit %d, name %q: %s", name, code, got, errs)
		}
	}
	for _, name := range []string{"", "a=b", "a,b", "a b", "a/b", "küche", "k\x1b", "k\xff", "k\n",
		strings.Repeat("a", 64)} {
		want := fmt.Sprintf("invalid argument %q for \"--name\" flag: must be 1 to 63 characters from a-z, A-Z, 0-9, '-', '_' "+
			"and '.'\n  hint: ", name)
		for _, command := range []string{"run", "join --foreground --profile x"} {
			code, _, errs := newTestApp(t).Do(t, append(strings.Fields(command), "--name", name)...)
			if code != exit.BadUsage || !strings.Contains(errs, want) {
				t.Errorf("%s: exit %d\ngot  %s\nwant %s", command, code, errs, want)
			}
		}
	}
}

// One error is one line, whatever it is made of; the hint comes below it.
func TestErrorsAreOneLine(t *testing.T) {
	for want, err := range map[string]error{
		"agent: run: a; b\n": errors.Join(errors.New("a"), errors.New("b")),
		"agent: run: stop: a; b: c; d\n": fmt.Errorf("stop: %w: %w", errors.Join(errors.New("a"), errors.New("b")),
			errors.New("c\r\n\n  d\n")),
		"agent: run: a; b\n  hint: do e; f\n": exit.Fail("a\nb", "do e\nf"),
		"one\ntwo\nagent: run: both: a; b\n": &exit.Failure{Code: exit.Failed, Lines: []string{"one", "two"},
			Err: errors.New("both: a\nb")},
		"agent: run: this hardware has no serial number, MAC address or machine ID to identify it\n  hint: start the " +
			"agent with --identity NAME, using a name that no other board has. For the service, add MUSTER_IDENTITY=NAME to " +
			"/etc/default/muster\n": fmt.Errorf("%w",
			agent.ErrNoIdentity),
	} {
		a := newTestApp(t)
		a.Daemon.RunAgent = func(context.Context, agent.Config) error { return err }
		if code, _, got := a.Do(t, "run"); code != exit.Failed || got != want {
			t.Errorf("%q: exit %d\ngot  %q\nwant %q", err, code, got, want)
		}
	}
}

func TestNoAgent(t *testing.T) {
	for _, command := range []string{"status", "status -o json", "status --watch", "members", "explain", "env",
		"etcdctl get a", "leave --yes", "yield --yes", "claim --yes"} {
		code, out, errs := newTestApp(t).Do(t, strings.Fields(command)...)
		if code != exit.NoAgent || out != "" || !strings.Contains(errs, "the agent is not responding on this board") ||
			!strings.Contains(errs, "  hint: ") {
			t.Errorf("%s: exit %d, stdout %q, stderr %q", command, code, out, errs)
		}
	}
}

func TestHelp(t *testing.T) {
	for name, args := range map[string][]string{"help.txt": {"--help"}, "help-join.txt": {"help", "join"},
		"help-profile.txt": {"profile"},
		"help-leave.txt":   {"leave", "--help"}, "help-yield.txt": {"yield", "--help"},
		"help-claim.txt": {"claim", "--help"}} {
		code, out, errs := newTestApp(t).Do(t, args...)
		if code != exit.Done || errs != "" {
			t.Errorf("%q: exit %d, stderr %q", args, code, errs)
		}
		clitest.Golden(t, name, out)
	}
	_, noCommand, _ := newTestApp(t).Do(t)
	_, help, _ := newTestApp(t).Do(t, "--help")
	if noCommand != help {
		t.Error("no verb at all does not show the help")
	}
}

func TestARefusedRequestPrintsNoPlan(t *testing.T) {
	for _, command := range []string{"leave", "yield", "claim", "rotate", "rotate --finish", "rotate --stop"} {
		a := newTestApp(t)
		agenttest.Serve(t, a.RunDir,
			&agenttest.Agent{Statuses: []control.Status{agenttest.Healthy()}, Refuse: agenttest.OnlyVoter})
		if code, out, errs := a.Do(t, append(strings.Fields(command), "--yes")...); code != exit.Refused || out != "" {
			t.Errorf("%s: exit %d\nstdout: %s\nstderr: %s", command, code, out, errs)
		}
	}
}

func TestFlagsTakeTheSpellingsOfAProfile(t *testing.T) {
	for _, c := range []struct{ command, flag, typed, want string }{
		{"join", "timeout", "1d", "24h0m0s"},
		{"wait", "timeout", "10 min", "10m0s"},
		{"wait", "timeout", "infinity", "infinity"},
		{"snapshot save", "timeout", "1.500s", "1.5s"},
		{"restore", "ago", "2 hours", "2h0m0s"},
		{"restore", "revision", "10,000", "10000"},
		{"leave", "yes", "no", "false"},
		{"status", "output", "JSON", "json"},
		{"run", "address", "10.0.0.7/24", "10.0.0.7"},
		{"run", "address", "[fd00::1]", "fd00::1"},
		{"join", "timeout", "10M", "minutes or months"},
		{"profile new", "boards", "010", "octal"},
	} {
		command, _, err := newTestApp(t).Root().Find(strings.Fields(c.command))
		if err != nil {
			t.Fatal(err)
		}
		value := command.Flags().Lookup(c.flag).Value
		if err := value.Set(c.typed); err == nil && value.String() != c.want ||
			err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s --%s %s: %s, %v; want %s", c.command, c.flag, c.typed, value, err, c.want)
		}
	}
	_, out, _ := newTestApp(t).Do(t, "profile", "new", "--seed", "10.0.0.1,10.0.0.2")
	if !strings.Contains(out, `seeds: ["10.0.0.1", "10.0.0.2"]`) {
		t.Errorf("profile new wrote\n%s", out)
	}
}

// A setting may hold a token, and an error is often pasted into a bug report.
func TestAMisplacedSettingIsNotRepeated(t *testing.T) {
	for _, command := range []string{"", "set", "profile", "profile apply", "profile apply voters=3", "profile check",
		"profile show", "profile back", "help"} {
		args := append(strings.Fields(command), "alert.ping=https://monitor.example.com/TOKEN")
		code, out, errs := newTestApp(t).Do(t, args...)
		if code != exit.BadUsage || strings.Contains(out+errs, "TOKEN") || !strings.Contains(errs, "agent profile set") {
			t.Errorf("%s: exit %d: %s%s", command, code, out, errs)
		}
	}
}
