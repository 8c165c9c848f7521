package main

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

// standardStream stands for standard input or output in the place of a file.
const standardStream = "-"

// dash is what "-" means in the place of one file or directory.
type dash struct {
	writes     bool   // standard output, not input
	noTerminal string // why the stream must not be a terminal; "" if it may
	refusal    string // why no stream will do; "" if one does
}

// dashes lists every argument ("VERB") and flag ("VERB --FLAG", or "--FLAG" for all verbs) that names a file or a
// directory. TestDashes_CoverAllVerbs finds those that are missing.
var dashes = map[string]dash{
	"cert issue --out": {writes: true, noTerminal: "the archive holds a private key"},
}

// dashOf looks up a flag such as "--out", or the verb's arguments for "".
func dashOf(verb, flag string) (dash, bool) {
	d, ok := dashes[strings.TrimSpace(verb+" "+flag)]
	if !ok {
		d, ok = dashes[flag]
	}
	return d, ok
}

// checkDashes refuses each "-" that cannot work, before the verb touches anything.
func (a *app) checkDashes(cmd *cobra.Command, args []string) error {
	var places []string
	cmd.InheritedFlags() // adds the global flags also to a verb that parses none
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		list, isList := f.Value.(fileList)
		if f.Value.String() == standardStream || isList && slices.Contains(*list.files, standardStream) {
			places = append(places, "--"+f.Name)
		}
	})
	for _, arg := range args {
		if arg == standardStream || cmd.DisableFlagParsing && strings.HasSuffix(arg, "="+standardStream) {
			places = append(places, "")
		}
	}
	for _, flag := range places {
		switch d, isPath := dashOf(verbName(cmd), flag); {
		case !isPath:
		case d.refusal != "":
			return exit.Usage("give a path; ./- is the one named -", "%q cannot mean standard input or output here: %s",
				strings.TrimSpace(flag+" -"), d.refusal)
		case d.writes:
			if d.noTerminal != "" && output.IsTerminal(a.stdout) {
				return exit.Usage("redirect it to a file or a command, or give a path; use ssh without -t",
					"%s, and standard output is a terminal", d.noTerminal)
			}
		case a.input.taken:
			return exit.Usage("give a path for all but one", "- is given twice, and standard input holds only one file")
		case d.noTerminal != "" && output.IsTerminal(a.stdin):
			return exit.Usage("name the file, or redirect standard input", "%s, and is not read from a terminal",
				d.noTerminal)
		default:
			a.input.taken = true
		}
	}
	return nil
}

// input is the state of standard input as a file.
type input struct {
	taken bool // an argument names it
}
