package program

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// Dash is what "-" means in the place of one file or directory.
type Dash struct {
	Writes     bool   // standard output, not input
	NoTerminal string // why the stream must not be a terminal; "" if it may
	Refusal    string // why no stream will do; "" if one does
}

var (
	dashText      = Dash{}
	dashSnapshot  = Dash{NoTerminal: "a snapshot is binary"}
	dashDirectory = Dash{Refusal: "a directory is required"}
	dashSecret    = Dash{Refusal: "the new secret must be on a disk before the fleet starts to use it"}
	dashPackage   = Dash{Refusal: "the package has to be read more than once"}
)

// dashes lists every argument ("COMMAND") and flag ("COMMAND --FLAG", or "--FLAG" for all commands) that names a file
// or a directory. TestDashes_CoverAllVerbs finds those that are missing.
var dashes = map[string]Dash{
	"--config-dir":        dashDirectory,
	"--key":               {NoTerminal: "a private key is secret"},
	"--passphrase-file":   dashText,
	"--profile":           dashText,
	"--run-dir":           dashDirectory,
	"--state-dir":         dashDirectory,
	"adopt --data-dir":    dashDirectory,
	"adopt --profile":     {Refusal: "the file is needed again if the adoption is interrupted"},
	"adopt --snapshot":    {Refusal: "the snapshot must be on a disk before the adoption begins"},
	"card":                dashDirectory,
	"card --package":      dashPackage,
	"cert issue --out":    {Writes: true, NoTerminal: "the archive holds a private key"},
	"demo --keep":         dashDirectory,
	"eject --out":         dashDirectory,
	"etcdctl":             {Refusal: `etcdctl can only write to a file, so use "agent snapshot save -" instead`},
	"etcdutl":             {Refusal: "etcdutl works only on files and directories"},
	"expel --out":         dashSecret,
	"rotate --out":        dashSecret,
	"init --key":          {Refusal: "a key pair consists of two files"},
	"init --out":          {Refusal: `the profile needs a file, so use "agent profile new" to print one`},
	"install --package":   dashPackage,
	"join --boot-root":    dashDirectory,
	"man":                 dashDirectory,
	"owner new --key":     {Refusal: "a key pair consists of two files"},
	"postgresql dump":     {Writes: true, NoTerminal: "a dump is binary"},
	"postgresql load":     {NoTerminal: "a dump is binary"},
	"profile apply":       dashText,
	"profile check":       dashText,
	"profile show":        dashText,
	"profile show --out":  {Writes: true}, // a terminal gets the profile also without --out
	"proxy":               dashDirectory,
	"recover --from":      dashSnapshot,
	"report":              {Writes: true, NoTerminal: "the archive is binary"},
	"restore":             dashSnapshot,
	"rollout sign":        dashPackage,
	"rollout sign --from": dashPackage,
	"rollout sign --new":  dashPackage,
	"rollout start":       {NoTerminal: "a rollout file is binary"},
	"salvage":             dashDirectory,
	"service print --bin": {Refusal: "the systemd unit needs the path of the program"},
	"snapshot rehearse":   dashSnapshot,
	"snapshot save":       {Writes: true, NoTerminal: "a snapshot is binary"},
	"snapshot verify":     dashSnapshot,
	"upgrade":             dashPackage,
	"upgrade --from":      dashPackage,
}

// DashOf looks up a flag such as "--out", or the command's arguments for "".
func DashOf(command, flag string) (Dash, bool) {
	d, ok := dashes[strings.TrimSpace(command+" "+flag)]
	if !ok {
		d, ok = dashes[flag]
	}
	return d, ok
}

// checkDashes refuses each "-" that cannot work, before the command touches anything.
func (p *Program) checkDashes(cmd *cobra.Command, args []string) error {
	command := cli.CommandName(cmd)
	if command == "etcdctl" {
		args = cli.AfterSnapshotSave(args) // elsewhere - is a key or a value
	}
	if command == "postgresql dump" && cmd.ArgsLenAtDash() == 0 {
		args = nil // they are another program's
	}
	var places []string
	cmd.InheritedFlags() // adds the global flags also to a command that parses none
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		switch list := f.Value.(type) {
		case interface{ Files() []string }:
			values = list.Files()
		case pflag.SliceValue:
			values = list.GetSlice()
		}
		if slices.Contains(values, cli.StandardStream) {
			places = append(places, "--"+f.Name)
		}
	})
	for _, arg := range args {
		if arg == cli.StandardStream || cmd.DisableFlagParsing && strings.HasSuffix(arg, "="+cli.StandardStream) {
			places = append(places, "")
		}
	}
	for _, flag := range places {
		switch d, isPath := DashOf(command, flag); {
		case !isPath:
		case d.Refusal != "":
			return exit.Usage("give a path instead (use ./- for a file that is named -)",
				"%q cannot mean standard input or output here: %s",
				strings.TrimSpace(flag+" -"), d.Refusal)
		case d.Writes:
			if d.NoTerminal != "" && output.IsTerminal(p.Stdout) {
				return exit.Usage("redirect the output to a file or a command, or give a path. Over ssh, leave out -t",
					"%s, and standard output is a terminal", d.NoTerminal)
			}
		case p.Input.Taken:
			return exit.Usage("use - for only one file, and give paths for the others",
				"- is given twice, but only one file can be read from "+
					"standard input")
		case d.NoTerminal != "" && output.IsTerminal(p.Stdin):
			return exit.Usage("name the file, or redirect standard input", "%s, so it cannot be read from a terminal",
				d.NoTerminal)
		default:
			p.Input.Taken = true
		}
	}
	return nil
}
