package main

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
	"muster/internal/wording"
)

func isRemote(verb string) bool {
	_, ok := problem.RemoteVerbs[verb]
	return ok
}

// needsOf returns the needs of a command line, or refuses one that concerns a board's own disk.
func needsOf(cmd *cobra.Command, args []string) (problem.Needs, error) {
	verb, flags := verbName(cmd), cmd.Flags()
	switch {
	case !isRemote(verb), verb == "salvage" && !flags.Changed("dismiss"):
		return problem.Needs{}, errNotRemote(verb)
	case verb == "cert issue" && flags.Changed("for"):
		return problem.Needs{}, exit.Usage("use --out DIR, or run the command on the application's board",
			"--for is for an application on a board, and needs root there")
	case verb == "expel" && !flags.Changed("out"):
		return problem.Needs{}, exit.Usage("add --out FILE for the profile with the new secret",
			"the expulsion would lock this machine out too")
	case verb == "snapshot save" && len(args) > 0: // this machine reads etcd itself
		return problem.Needs{}, nil
	case verb == "wait":
		return problem.Needs{Bound: flags.Lookup("for").Value.String() == "place"}, nil
	}
	return problem.RemoteVerbs[verb], nil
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
		hint += "; or, " + wording.Reader{Profile: "PROFILE"}.Remedy(way)
	}
	return hint
}

func errNotRemote(verb string) error {
	if slices.Contains(problem.PortableVerbs, verb) {
		return exit.Usage("leave --profile and --board out, or put them after a verb that asks the fleet",
			"asks no fleet")
	}
	return exit.Usage(consoleHint(verb), "concerns one board's own disk or service, and so takes no --profile from another machine")
}
