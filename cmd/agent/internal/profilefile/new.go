package profilefile

import (
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/profiles"
)

// AddNewFlags adds the flags that describe a new fleet.
func AddNewFlags(f *pflag.FlagSet, o *profiles.NewOptions) {
	f.StringVar(&o.Cluster, "cluster", "lab", "name of the cluster")
	f.IntVar(&o.Boards, "boards", 0, "how many boards you have (default: the number of voters)")
	f.IntVar(&o.Voters, "voters", 0, "how many boards vote: 1, 3, 5 or 7 (default: 3, or 1 for one or two boards)")
	f.StringVar(&o.Hostname, "hostname", "", "host name `TEMPLATE`, such as lab-{id}, for boards that still have a "+
		"default name")
	f.StringArrayVar(&o.Seeds, "seed", nil, "`HOST` or HOST:PORT of a board to contact for discovery (can be repeated)")
}

// New returns the text of a new profile, or says what is wrong with the flags of AddNewFlags.
func New(command string, flags *pflag.FlagSet, o profiles.NewOptions) ([]byte, error) {
	for _, name := range []string{"boards", "voters"} {
		// To package profiles 0 is "as in a profile that leaves it out".
		if f := flags.Lookup(name); f.Changed && f.Value.String() == "0" {
			return nil, exit.Usage(cli.HelpHint(command), "--%s 0: must be greater than 0", name)
		}
	}
	text, err := profiles.New(o)
	problems, invalid := errors.AsType[profiles.Problems](err)
	if !invalid {
		return text, err
	}
	// The file and line of a problem mean nothing here, because there is no file yet.
	f := exit.New(exit.BadUsage, fmt.Errorf("cannot create a profile from these flags: %s",
		output.Count(len(problems), "problem")), cli.HelpHint(command))
	for _, p := range problems {
		line := p.What
		if p.Key != "" {
			line = p.Key + ": " + line
		}
		if p.Accepted != "" {
			line += "; accepted: " + p.Accepted
		}
		f.Lines = append(f.Lines, line)
	}
	return nil, f
}
