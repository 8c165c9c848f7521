package problem

import (
	"slices"
	"strings"
)

// Needs says what a command requires of the board that it asks from another computer.
type Needs struct {
	Changes bool // the command changes something, or needs more than a board's status
	Bound   bool // the command concerns the board that it asks, so no other may stand in for the one of --board
}

// RemoteVerbs are the commands that take --profile. The others concern one board's own disk or service.
var RemoteVerbs = map[string]Needs{
	"status": {}, "members": {}, "doctor": {}, "events": {}, "etcdctl": {}, "wait": {}, "rollout": {},
	"explain": {Bound: true}, "logs": {Bound: true}, "page": {true, true}, "report": {Changes: true},

	"postgresql proxy": {},

	"card": {Changes: true}, "install": {Changes: true},

	"profile set": {Changes: true}, "profile apply": {Changes: true}, "profile back": {Changes: true},
	"profile show": {true, true},

	"rollout start": {Changes: true}, "rollout cancel": {Changes: true}, "rollout resume": {Changes: true},
	"rollout confirm": {Changes: true},

	"cert issue": {Changes: true}, "cert list": {Changes: true}, "cert revoke": {Changes: true},
	"access on": {Changes: true}, "access off": {Changes: true}, "access list": {Changes: true},
	"rotate": {Changes: true}, "expel": {Changes: true}, "forget": {Changes: true},

	"snapshot list": {Bound: true}, "snapshot save": {true, true}, "snapshot verify": {true, true},
	"snapshot rehearse": {true, true}, "snapshot rm": {true, true}, "snapshot export": {Changes: true},
	"restore": {true, true}, "delete": {true, true}, "recover": {true, true}, "salvage": {Changes: true},

	"postgresql dump": {Changes: true}, "postgresql load": {Changes: true}, "postgresql promote": {Changes: true},

	// Another board may forward these, so they are not bound to the board that is asked.
	"leave": {Changes: true}, "yield": {Changes: true}, "claim": {Changes: true}, "hostname": {Changes: true},
}

// SignedVerbs are the commands that a laptop signs for the one board that --board names.
var SignedVerbs = []string{"reboot", "hostname", "leave", "yield", "claim"}

// PortableVerbs need neither a board nor Linux. "etcd" is the process that checks a snapshot, and a shell calls
// "__complete".
var PortableVerbs = []string{"", "help", "version", "completion", "__complete", "man", "profile",
	"init", "profile new", "profile check", "profile show", "owner", "owner new", "rollout sign",
	"card", "install", "snapshot", "snapshot verify", "cert", "access", "etcdctl", "etcdutl", "etcd", "proxy", "postgresql"}

// programs are those that steps may run. All but the agent concern the machine on which they are typed.
var programs = strings.Fields("agent apt chgrp chmod chown dmesg dpkg du etcdctl install ip journalctl passwd ping ss systemctl timedatectl")

// Command is a command line, taken apart.
type Command struct {
	Program string
	Verb    string   // the agent's command, such as "snapshot save"
	Args    []string // what follows
}

// ParseCommand splits a command line at its spaces. A quoted argument stays whole, so it cannot pass for a flag.
func ParseCommand(line string) Command {
	quoted, escaped := false, false
	words := strings.FieldsFunc(line, func(r rune) bool {
		quoted = quoted != (r == '\'' && !escaped)
		escaped = r == '\\' && !quoted
		return r == ' ' && !quoted
	})
	if len(words) == 0 {
		return Command{}
	}
	c := Command{Program: words[0], Args: words[1:]}
	for n := min(len(c.Args), 2); n > 0 && c.Program == "agent"; n-- {
		if c.Verb = strings.Join(c.Args[:n], " "); n == 1 || c.Remote() || slices.Contains(PortableVerbs, c.Verb) {
			c.Args = c.Args[n:]
			break
		}
	}
	return c
}

// Has reports whether the command has one of these arguments.
func (c Command) Has(args ...string) bool {
	return slices.ContainsFunc(c.Args, func(arg string) bool { return slices.Contains(args, arg) })
}

// Remote reports whether the command takes --profile to reach a fleet.
func (c Command) Remote() bool {
	_, remote := RemoteVerbs[c.Verb]
	return remote && !c.Has("--from-profile") || c.Signed() || (c.Verb == "upgrade" || c.Verb == "reboot") && c.Has("--all")
}

// Signed reports whether a laptop can sign the command for one board.
func (c Command) Signed() bool {
	return slices.Contains(SignedVerbs, c.Verb) && !c.Has("--all", "--from-profile", "--if-required", "--poweroff", "--")
}

// Bound reports whether the result depends on the board that is asked. Any board can begin a deletion.
func (c Command) Bound() bool {
	return c.Signed() || RemoteVerbs[c.Verb].Bound && (c.Verb != "delete" || c.Has("--resume")) && !c.Has("--serve")
}

// File returns the first argument that is an absolute path, or "". Keys may begin with a slash too.
func (c Command) File() string {
	for i, arg := range c.Args {
		key := c.Verb == "etcdctl" || c.Verb == "delete" || i > 0 && c.Args[i-1] == "--prefix"
		if !key && strings.HasPrefix(strings.TrimPrefix(arg, "'"), "/") {
			return arg
		}
	}
	return ""
}

// needsQuorum reports whether the command fails while the cluster has no quorum. A command with its own login is
// for a cluster that shuts the agents out, which looks the same to them.
func (c Command) needsQuorum() bool {
	return slices.Contains([]string{"snapshot save", "profile set", "profile apply", "profile back", "rollout start",
		"rollout confirm", "restore", "delete", "access on", "access off", "reboot", "upgrade", "leave", "forget",
		"postgresql promote", "postgresql load"},
		c.Verb) ||
		c.Verb == "etcdctl" && !c.Has("endpoint", "snapshot", "--user")
}

func (c Command) needsLogin() bool {
	switch {
	case c.Program == "", c.Has("--help"), c.Verb == "env":
		return false
	case c.Verb == "", c.File() != "", c.Verb == "cert issue" && c.Has("--for"),
		c.Verb == "restore" && c.Has("--after"), c.Verb == "salvage" && !c.Has("--dismiss"):
		return true // another program, or a file, an account or the archive of the board
	}
	return !c.Remote() && !slices.Contains(PortableVerbs, c.Verb)
}

// destroys reports whether the command can do harm if it is run in the wrong situation.
func (c Command) destroys() bool {
	switch {
	case c.Has("--check", "--cancel", "--missing", "--help"):
		return false
	case c.Program == "etcdctl", c.Verb == "etcdctl":
		return c.Has("compact", "del", "remove", "disarm", "migrate", "disable", "passwd", "downgrade", "revoke-role")
	case c.Program == "journalctl":
		return slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, "--vacuum") })
	case c.Program == "systemctl":
		return c.Has("reboot") || c.Has("stop") && c.Has("muster") // does not wait until the cluster can spare the board
	case c.Program == "apt":
		return c.Has("install", "remove") // restarts the agent, with no health check and no rollback
	}
	return slices.Contains(harmfulVerbs, c.Verb) || c.Has(harmfulFlags...)
}

var (
	harmfulVerbs = []string{
		"yield", "leave", "recover", "restore", "delete", "snapshot rm", "eject", "postgresql load", // give up data or a member
		"claim",                                           // may run one member on two boards
		"cert revoke", "expel", "access on", "access off", // lock somebody out, or let everybody in
		"forget",                            // nothing waits for the board any more, or reports that it is missing
		"rollout cancel", "rollout confirm", // roll back what was applied, or rule out a rollback
		"postgresql promote", // gives up the commits that the board lacks
		"rollout resume",     // lets a change that may have broken one board go on to the next
	}
	harmfulFlags = []string{
		"--instead", "--undo", // take the board's data out of use
		"--finish",            // invalidates the old secret and its certificates
		"--now",               // may cost the quorum
		"--dismiss", "--stop", // end a warning without fixing its cause
	}
)
