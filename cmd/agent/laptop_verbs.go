package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// needs says what a verb requires of the board that it asks from a machine that is no board.
type needs struct {
	orders bool // routes that 0.2.0 does not offer
	bound  bool // the verb concerns the board that it asks, so no other may stand in for the one of --board
}

// remoteVerbs take --profile. The others concern one board's own disk or service.
var remoteVerbs = map[string]needs{
	"status": {}, "members": {}, "doctor": {}, "events": {}, "etcdctl": {}, "wait": {}, "rollout": {},
	"explain": {bound: true}, "page": {true, true}, "report": {orders: true},

	"profile apply": {orders: true}, "profile back": {orders: true}, "profile show": {true, true},
	"rollout start": {orders: true}, "rollout cancel": {orders: true}, "rollout resume": {orders: true},
	"rollout confirm": {orders: true},

	"cert issue": {orders: true}, "cert list": {orders: true}, "cert revoke": {orders: true},
	"access on": {orders: true}, "access off": {orders: true}, "access list": {orders: true},
	"rotate": {orders: true}, "expel": {orders: true}, "forget": {orders: true},

	"snapshot list": {bound: true}, "snapshot save": {true, true}, "snapshot verify": {true, true},
	"snapshot rehearse": {true, true}, "snapshot rm": {true, true}, "snapshot export": {orders: true},
	"restore": {true, true}, "delete": {true, true}, "recover": {true, true}, "salvage": {orders: true},
}

// portableVerbs need neither a board nor Linux. "etcd" is the process that checks a snapshot.
var portableVerbs = []string{"", "help", "version", "completion", cobra.ShellCompRequestCmd, "man", "profile",
	"profile new", "profile check", "profile show", "owner", "owner new", "rollout sign", "snapshot", "snapshot verify",
	"cert", "access", "etcdctl", "etcdutl", "etcd", "proxy"}

func isRemote(verb string) bool {
	_, ok := remoteVerbs[verb]
	return ok
}

// needsOf returns the needs of a command line, or refuses one that concerns a board's own disk.
func needsOf(cmd *cobra.Command, args []string) (needs, error) {
	verb, flags := verbName(cmd), cmd.Flags()
	switch {
	case !isRemote(verb), verb == "salvage" && !flags.Changed("dismiss"):
		return needs{}, errNotRemote(verb)
	case verb == "cert issue" && flags.Changed("for"):
		return needs{}, exit.Usage("use --out DIR, or run the command on the application's board",
			"--for is for an application on a board, and needs root there")
	case verb == "expel" && !flags.Changed("out"):
		return needs{}, exit.Usage("add --out FILE for the profile with the new secret",
			"the expulsion would lock this machine out too")
	case verb == "snapshot save" && len(args) > 0: // this machine reads etcd itself
		return needs{}, nil
	case verb == "wait":
		return needs{bound: flags.Lookup("for").Value.String() == "place"}, nil
	}
	return remoteVerbs[verb], nil
}

// namesStored reports whether a command line names a snapshot or an interrupted operation that one board has stored.
func namesStored(cmd *cobra.Command, args []string) bool {
	switch verbName(cmd) {
	case "snapshot verify", "snapshot rehearse", "snapshot rm":
		return true
	case "recover":
		from := cmd.Flags().Lookup("from").Value.String()
		return from != "" && !isFile(from) || cmd.Flags().Changed("cancel")
	case "restore":
		if len(args) > 0 {
			return !isFile(args[0])
		}
	}
	return cmd.Flags().Changed("resume")
}

// errNoBoard refuses a verb on a system that no board runs.
func errNoBoard(verb string) error {
	hint := consoleHint(verb)
	if isRemote(verb) {
		hint = `add --profile FILE to reach the fleet from here, as in "agent status --profile FILE"`
	} else if verb == "demo" {
		hint = "run it on Linux, in a virtual machine for example"
	}
	return exit.Usage(hint, "needs a board, and this machine is none: boards run Linux")
}

// consoleHint sends a verb to a board, and names the signed order that does its job without a login.
func consoleHint(verb string) string {
	hint := fmt.Sprintf(`run it there: "ssh BOARD sudo agent %s"`, verb)
	if way, ok := map[string]problem.Remedy{"reboot": problem.SignReboot.Remedy("NAME"),
		"upgrade": problem.SignUpgrade.Remedy()}[verb]; ok {
		hint += "; or, " + wording{profile: "PROFILE"}.text(way.String())
	}
	return hint
}

func errNotRemote(verb string) error {
	if slices.Contains(portableVerbs, verb) {
		return exit.Usage("leave --profile and --board out, or put them after a verb that asks the fleet",
			"asks no fleet")
	}
	return exit.Usage(consoleHint(verb), "concerns one board's own disk or service, and so takes no --profile from another machine")
}
