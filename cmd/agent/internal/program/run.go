package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/profiles"
)

// Program is the whole command line: the root command, and the groups of commands below it.
type Program struct {
	*cli.App
	Groups  []Group
	Service *host.Service
	started bool // flags and arguments were understood; errors from here on are not about usage
}

// Group is a section of "agent --help".
type Group struct {
	ID, Title string
	Commands  func() []*cobra.Command
}

// Run carries out one command line (without the program's name) and returns
// the exit code. It does not end the process; only etcdctl does, by itself.
func (p *Program) Run(ctx context.Context, args []string) int {
	root := p.Root()
	p.Input, p.Arguments = cli.Input{}, args
	defer p.Laptop.Close()
	// To cobra nil means the arguments of the process.
	root.SetArgs(append([]string{}, args...))
	command, err := root.ExecuteContextC(ctx)
	what := cli.CommandName(command)
	if left := host.RestoreOwnership(p.App, what, args); left != nil {
		fmt.Fprintf(p.Stderr, "agent: %v. The service may not start until these files belong to %s, so change their "+
			"owner with chown\n", left, host.ServiceUser)
	}
	if out, ok := p.Stdout.(*os.File); ok {
		if lost := durable.SettleOpen(out); lost != nil && err == nil {
			err = exit.New(exit.Failed, fmt.Errorf("the output could not be written to disk: %w", lost),
				"check the disk that holds the output file, and run the command again")
		}
	}
	if err == nil {
		return exit.Done
	}
	if p.System != "linux" && p.Laptop.Fleet == nil && errors.Is(err, control.ErrNoAgent) {
		err = errNoBoard(command)
	}
	f := p.AsFailure(what, err, p.started)
	if errors.Is(err, control.ErrNoAgent) && host.LacksFleet(ctx, p.App, p.Service, what) {
		f.Err, f.Hint = errors.New(host.NoFleet), problem.NoFleetHere.Remedy()
	} else if errors.Is(err, control.ErrNoAgent) {
		f.Hint = f.Hint.Then(p.LaptopRemedy(what))
		if unfinished := host.UnfinishedHandover(p.App); unfinished.ID != "" && f.Code == exit.NoAgent {
			f.Hint = problem.Note(unfinished.Fault).Then(unfinished.Remedy)
		}
	}
	if unexplained(f) && cli.IsRemote(what) && what != "doctor" && what != "report" {
		f.Hint = problem.Hint("if the cause is unclear, run `agent doctor`, or collect the logs with `agent report`")
	}
	f.Print(p.Stderr, p.Reader())
	return f.Code
}

// unexplained reports whether a failure lacks a next step. The system's error for a file needs none, and an
// error from the agent may bring its own remedy.
func unexplained(f *exit.Failure) bool {
	return f.Code == exit.Failed && f.Err != nil && f.Hint.IsZero() &&
		!errors.As(f.Err, new(*fs.PathError)) && problem.Of(f.Err).Remedy.IsZero()
}

// AsFailure is the failure of a command. started tells its own errors from those of the command line.
func (p *Program) AsFailure(what string, err error, started bool) *exit.Failure {
	f := exit.Of(err)
	switch problems, _ := errors.AsType[profiles.Problems](err); {
	case errors.Is(err, f): // the command has chosen the code and the hint
	case !started:
		f = exit.Usage(cli.HelpHint(what), "%w", err)
	case profilefile.NewerKeyHint(problems, p.Version) != "":
		f.Hint = f.Hint.Then(problem.Note(profilefile.NewerKeyHint(problems, p.Version)))
	}
	f.What = cmp.Or(f.What, what)
	return f
}
