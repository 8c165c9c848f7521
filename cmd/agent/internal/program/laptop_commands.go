package program

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/internal/problem"
)

// NeedsOf returns the needs of a command line, or refuses one that concerns a board's own disk.
func NeedsOf(cmd *cobra.Command, args []string) (problem.Needs, error) {
	command, flags := cli.CommandName(cmd), cmd.Flags()
	switch {
	case forAllBoards(cmd):
		return problem.RemoteVerbs["rollout start"], nil
	case flags.Changed("from-profile"), command == "reboot" && (len(args) > 0 || flags.Changed("poweroff") ||
		flags.Changed("if-required")):
		return problem.Needs{}, errNotRemote(command + localForm(cmd, args))
	case slices.Contains(problem.SignedVerbs, command) && !flags.Changed("board"):
		hint := "name the board with --board"
		if cli.ChangesBoards(command) {
			hint += ". Or, " + cli.AllHint(command)
		}
		return problem.Needs{}, exit.Usage(hint, "this command acts on one board, and none was named")
	case command == "reboot":
		return problem.Needs{Changes: true}, nil
	case command == "page" && flags.Changed("serve"): // any board will do, and it is only read
		return problem.RemoteVerbs["status"], nil
	case !cli.IsRemote(command), command == "salvage" && !flags.Changed("dismiss"):
		return problem.Needs{}, errNotRemote(command)
	case command == "cert issue" && flags.Changed("for"):
		return problem.Needs{}, exit.Usage("use --out DIR, or run the command on the application's board",
			"--for works only on a board, as root")
	case command == "snapshot save" && len(args) > 0: // this machine reads etcd itself
		return problem.Needs{}, nil
	case command == "logs": // another board can fetch the log of the one that is named
		return problem.Needs{}, nil
	case command == "wait":
		return problem.Needs{Bound: flags.Lookup("for").Value.String() == "place"}, nil
	}
	return problem.RemoteVerbs[command], nil
}

// localForm returns the arguments that a laptop cannot sign. Without them, a hint would run another command.
func localForm(cmd *cobra.Command, args []string) (form string) {
	for _, flag := range []string{"from-profile", "if-required", "poweroff"} {
		if cmd.Flags().Changed(flag) {
			form += " --" + flag
		}
	}
	if len(args) > 0 {
		form += " -- COMMAND"
	}
	return form
}

// namesStored reports whether a command line names a snapshot or an interrupted operation that one board has stored.
func namesStored(cmd *cobra.Command, args []string) bool {
	switch cli.CommandName(cmd) {
	case "snapshot verify", "snapshot rehearse", "snapshot rm":
		return true
	case "recover":
		from := cmd.Flags().Lookup("from").Value.String()
		return from != "" && !cli.IsFile(from) || cmd.Flags().Changed("cancel")
	case "restore":
		if len(args) > 0 {
			return !cli.IsFile(args[0])
		}
	}
	return cmd.Flags().Changed("resume")
}

// storedSource returns the stored snapshot that a command reads, or "". An undo and a removal mean the files of one
// board, and another board may have others of the same name, so those commands do not look elsewhere.
func storedSource(cmd *cobra.Command, args []string) (name string) {
	switch cli.CommandName(cmd) {
	case "restore", "snapshot verify", "snapshot rehearse":
		name = strings.Join(args, "")
	case "recover":
		name = cmd.Flags().Lookup("from").Value.String()
	}
	if cli.IsFile(name) || strings.HasSuffix(name, control.UndoSuffix) {
		return ""
	}
	return name
}

// errNoBoard refuses a command on a system that no board runs.
func errNoBoard(cmd *cobra.Command) error {
	command := cli.CommandName(cmd)
	hint := consoleHint(command)
	if cli.IsRemote(command) || forAllBoards(cmd) || command == "reboot" {
		return exit.Usage("add --profile FILE, or save the fleet's profile as ~/.config/muster/profile.yaml",
			"this computer needs a profile to connect to the fleet")
	} else if command == "demo" {
		hint = "run it on Linux, for example in a virtual machine"
	}
	return exit.Usage(hint, "this command needs a board, and this computer does not run Linux")
}

// consoleHint sends a command to a board, unless --all does its job without a login.
func consoleHint(command string) string {
	hint := fmt.Sprintf(`run it on the board: "ssh -t BOARD sudo agent %s"`, command)
	if cli.ChangesBoards(command) {
		return cli.AllHint(command) + ". For a single board, " + hint
	}
	return hint
}

func errNotRemote(command string) error {
	if slices.Contains(problem.PortableVerbs, command) {
		return exit.Usage("leave out --profile, --board and --via",
			"this command does not connect to a fleet")
	}
	return exit.Usage(consoleHint(command),
		"this command acts on the board on which it runs, so it cannot be used from "+
			"another computer")
}

func forAllBoards(cmd *cobra.Command) bool {
	return cli.ChangesBoards(cli.CommandName(cmd)) && cmd.Flags().Lookup("all").Value.String() == "true"
}
