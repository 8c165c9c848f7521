package inspect

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/doctor"
	"muster/agent/placing"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/internal/problem"
	"muster/internal/quote"
)

// diagnosis is the document of `agent doctor -o json`.
type diagnosis struct {
	Cluster  string           `json:"cluster"`
	From     string           `json:"from"`
	Boards   int              `json:"boards"` // that answered
	Health   control.Health   `json:"health"`
	Headline string           `json:"headline,omitempty"` // while the cluster takes no writes
	Findings []doctor.Finding `json:"findings"`
}

func (g *Group) doctorCommand() *cobra.Command {
	var format string
	var verbose bool
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose the fleet, and suggest a fix for each problem",
		Long: `Makes all boards probe each other, and lists each problem once, with the
affected board and the fix. This takes up to seven seconds. If this board's
agent does not respond, doctor checks the local setup instead.

The exit code is 1 if something is broken, and 0 otherwise.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			d, err := g.diagnose(cmd.Context())
			if err != nil {
				return err
			}
			if format == "json" {
				err = output.WriteJSON(g.Stdout, d)
			} else {
				_, err = io.WriteString(g.Stdout,
					diagnosisText(d, verbose, g.Reader(), output.Palette(g.Colour(g.Stdout))))
			}
			if err == nil && d.Health.Level == control.LevelBroken {
				err = exit.Silent(exit.Failed)
			}
			return err
		},
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().BoolVarP(&verbose, "verbose", "v", false, "also list the checks that passed")
	return cmd
}

// diagnose collects the observations and judges them.
func (g *Group) diagnose(ctx context.Context) (diagnosis, error) {
	r, err := g.reportsAfterRestart(ctx)
	o := doctor.Observations{Reports: r}
	switch remedy := exit.RemoteRemedy(err); {
	case remedy.Cause != "":
		o.Local = []problem.Problem{problem.AgentCheck.Found(err.Error()).Because(remedy)}
	case errors.Is(err, control.ErrNoAgent) && host.LacksFleet(ctx, g.App, g.Service, "doctor"):
		o.Local = []problem.Problem{problem.AgentCheck.Found(host.NoFleet).Because(problem.NoFleetHere.Remedy())}
	case errors.Is(err, control.ErrNoAgent):
		o.Local = g.withoutAgent(ctx, err)
	case err != nil:
		return diagnosis{}, err
	case g.Laptop.Fleet != nil:
		o.Closed, o.Via = g.closedToLaptop(ctx), g.Laptop.Fleet.Via()
	}
	return diagnosisOf(o), nil
}

func diagnosisOf(o doctor.Observations) diagnosis {
	d := doctor.Diagnose(o)
	return diagnosis{Cluster: o.Cluster, From: o.From, Boards: doctor.Answered(o.Reports), Health: d.Health,
		Headline: cmp.Or(d.Outage, &control.Outage{}).Text, Findings: d.Findings}
}

// reportsAfterRestart waits for an agent that has announced its restart, as in a rollout: that board is not broken.
func (g *Group) reportsAfterRestart(ctx context.Context) (r control.Reports, err error) {
	for range poll.Every(ctx, poll.Often) {
		r, err = g.Client().Ask(ctx, control.Probe)
		if err == nil || errors.Is(err, fs.ErrPermission) || !control.Restarting(g.Global.RunDir) {
			return r, err
		}
	}
	return r, err
}

// withoutAgent is what can be said where no agent answers.
func (g *Group) withoutAgent(ctx context.Context, err error) []problem.Problem {
	p := problem.AgentCheck.Found("the agent on this board does not respond").Because(problem.NoAgentHere.Remedy())
	if errors.Is(err, fs.ErrPermission) {
		p = problem.AgentCheck.Found("you do not have permission to query the agent on this board").Because(problem.AgentNeedsRoot.Remedy())
	} else if s, _ := g.Service.State(ctx); host.StartFailure(g.App, s).ID != "" {
		p = host.StartFailure(g.App, s)
	} else if unfinished := host.UnfinishedHandover(g.App); unfinished.ID != "" {
		return []problem.Problem{unfinished, g.localProfile()}
	}
	return []problem.Problem{p.Then(g.LaptopRemedy("doctor")), g.localProfile()}
}

// localProfile checks the profile that an agent would start with.
func (g *Group) localProfile() problem.Problem {
	path := placing.ProfilePath(g.Global.ConfigDir)
	switch e, err := placing.InEffect(path, g.Global.StateDir); {
	case errors.Is(err, fs.ErrNotExist):
		return problem.LocalProfile.Found("there is no profile at " + path).Because(problem.NoProfileHere.Remedy())
	case errors.Is(err, fs.ErrPermission):
		return problem.LocalProfile.Found("you do not have permission to read " +
			path).Because(problem.ProfileUnreadable.Remedy())
	case err != nil:
		return problem.LocalProfile.Found(err.Error(), quote.Shell(path))
	case e.Warning != "":
		return problem.LocalProfile.Found(e.Warning).Because(problem.ProfileFlawed.Remedy())
	}
	return problem.LocalProfile.Fine(path + " is valid")
}
