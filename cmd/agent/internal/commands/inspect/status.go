package inspect

import (
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/remote"
)

func (g *Group) statusCommand() *cobra.Command {
	var format string
	layout := statusLayout{height: screenLines}
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the health of the fleet, its problems, and its boards",
		Args:  cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if layout.live && format == "json" {
				return exit.Usage("leave one of them out", "--watch and -o json cannot be used together")
			}
			s, err := g.Client().Status(cmd.Context())
			switch {
			case layout.live && (err == nil || noBoardAnswers(err)):
				ctx, stop := cli.UntilSignal(cmd.Context())
				defer stop()
				return g.watchStatus(ctx, s, err, layout)
			case err != nil:
				return err
			case format == "json":
				return output.WriteJSON(g.Stdout, s)
			}
			if s.Board.State == string(bootstrap.NoProfile) { // the package starts an agent on a laptop too
				s.Board.Steps = s.Board.Remedy().Then(g.LaptopRemedy("status")).Steps
			}
			return output.Print(g.Stdout, g.layOutStatus(s, nil, layout), output.LabelWidth)
		},
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().BoolVarP(&layout.live, "watch", "w", false,
		"wait for a board, and refresh every second (in a pipe, print the status when it changes)")
	cmd.Flags().BoolVarP(&layout.verbose, "verbose", "v", false,
		"also show etcd's members, disks, capacity and hardware")
	return cmd
}

// noBoardAnswers reports whether a laptop has searched in vain. That is normal while new boards boot.
func noBoardAnswers(err error) bool { return errors.As(err, new(*remote.NotFoundError)) }

// layOutStatus returns the status for standard output, or else the error of a refresh.
func (g *Group) layOutStatus(s control.Status, err error, layout statusLayout) string {
	p := output.Palette(g.Colour(g.Stdout))
	if err != nil {
		text := g.Now().Format(time.TimeOnly) + "  " + p.Bad(output.OneLine(err.Error())) + "\n"
		if noBoardAnswers(err) {
			text += "Waiting for a board to respond. Press Ctrl-C to stop.\n" +
				"  hint: " + g.Reader().List(exit.RemoteRemedy(err), len("  hint: ")) + "\n"
		}
		return text
	}
	layout.reader, layout.now, layout.palette = g.Reader(), g.Now(), p
	return layout.text(s)
}

// watchStatus shows the status until ctx ends: repainted on a terminal, else
// again whenever it says something new. It begins with the caller's s or err.
func (g *Group) watchStatus(ctx context.Context, s control.Status, err error, layout statusLayout) error {
	client, show := g.Client(), g.printWhenNew(layout)
	if output.IsTerminal(g.Stdout) {
		display := output.NewScreen(g.Stdout, "")
		show = func(s control.Status, err error) {
			text := func(height int) string {
				layout.height = height
				return g.layOutStatus(s, err, layout)
			}
			display.Paint(text(display.Room(text)), false)
		}
	}
	fresh := true // the caller has just read s
	for range poll.Every(ctx, time.Second) {
		if !fresh {
			s, err = client.Status(ctx)
		}
		if fresh = false; ctx.Err() == nil {
			show(s, err)
		}
	}
	return nil
}

// printWhenNew prints a status unless it says the same as the one before.
func (g *Group) printWhenNew(layout statusLayout) func(control.Status, error) {
	var last control.Status
	lastErr, first := "", true
	return func(s control.Status, err error) {
		text := ""
		if noBoardAnswers(err) {
			text = "no board" // the reasons come in another order each time
		} else if err != nil {
			text = err.Error()
		}
		if !first && text == lastErr && (err != nil || reflect.DeepEqual(settled(s), last)) {
			return
		}
		if !first {
			fmt.Fprintln(g.Stdout)
		}
		io.WriteString(g.Stdout, g.layOutStatus(s, err, layout))
		first, last, lastErr = false, settled(s), text
	}
}

// settled is a status without the figures that move while nothing happens.
func settled(s control.Status) control.Status {
	s.Cluster.Revision, s.BackupAge, s.Capacity = nil, nil, nil
	if s.Alert != nil && s.Alert.Age != nil {
		alert := *s.Alert
		alert.Age = new(int64)
		s.Alert = &alert
	}
	s.Members = slices.Clone(s.Members)
	for i := range s.Members {
		s.Members[i].DBSize, s.Members[i].DBInUse = nil, nil
	}
	return s
}
