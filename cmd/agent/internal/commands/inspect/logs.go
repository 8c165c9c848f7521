package inspect

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/agent/logs"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/poll"
	"muster/cmd/agent/internal/remote"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wholefile"
)

// localLogTimeout is how long this board's agent may take before the command reads the files itself.
const localLogTimeout = 3 * time.Second

func (g *Group) logsCommand() *cobra.Command {
	var format string
	var follow, previous bool
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Show the log of a board's agent and its etcd",
		Long: `Shows the recent log of one board's agent and its etcd, since the agent started.
From a laptop, --board chooses the board. If the laptop cannot reach that board,
another one fetches the log. On a board, this also works while the agent is down.

--previous shows the end of the run before, with the panic, signal or error that
ended it. If several runs in a row have failed, it also shows the first of them.
A reboot or a stop of the service erases the log, and leaves only the output of
the last crash.

Secrets, keys and values are replaced by "(omitted)".`,
		Example: `  agent logs --board lab-3 -f            follow a board from a laptop
  agent logs --board lab-3 --previous    why did its agent restart?`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if previous && follow {
				return exit.Usage("remove one of them", "--previous and --follow cannot be used together")
			}
			ctx := cmd.Context()
			board, err := g.boardOfLog(ctx)
			if err != nil {
				return err
			}
			r := &logReader{Group: g, name: quote.Text(board.Name), query: control.LogQuery{Board: board.ID, Previous: previous}}
			switch lines, err := r.read(ctx); {
			case err != nil && board.ID != "" && !board.Alive:
				return exit.New(exit.NoAgent, fmt.Errorf("cannot read the log of %s, because that board is offline", r.name),
					problem.LogsOffline.Remedy().At(board.ID))
			case err != nil:
				return err
			case follow:
				return r.follow(ctx, lines, format)
			case format == "json":
				return g.printLogArray(lines)
			default:
				return g.printLog(g.Stdout, lines, format)
			}
		},
	}
	cli.AddOutputFlag(cmd, &format)
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new lines (one object per line with -o json)")
	cmd.Flags().BoolVar(&previous, "previous", false, "show the end of the previous run, and what ended it")
	return cmd
}

// boardOfLog returns the board whose log is meant. It is zero on a board.
func (g *Group) boardOfLog(ctx context.Context) (control.Whereabouts, error) {
	if g.Laptop.Fleet == nil {
		return control.Whereabouts{}, nil
	}
	board, err := g.Laptop.Fleet.BoardOrAny(ctx)
	switch {
	case err != nil:
		return board, err
	case board.ID == "":
		return board, exit.New(exit.NoAgent, fmt.Errorf("%s does not respond, and the fleet has no board with that name "+
			"or address", quote.Text(g.Laptop.BoardFlag.Text)), problem.Hint(`run "agent status" to list the boards`))
	case !g.Laptop.BoardFlag.Given:
		fmt.Fprintf(g.Stderr, "This is the log of %s. Use --board to choose another board.\n", quote.Text(board.Name))
	}
	g.Laptop.Fleet.ExpectRestarts() // it does not matter which board passes the log on
	return board, nil
}

// logReader reads one board's log, each time from where it has stopped.
type logReader struct {
	*Group
	name  string // "" for this board
	query control.LogQuery
}

// read returns the new lines. It may return some together with an error.
func (r *logReader) read(ctx context.Context) (lines []json.RawMessage, err error) {
	fetch := r.fromFleet
	if r.Laptop.Fleet == nil {
		fetch = r.fromThisBoard
	}
	for {
		page, err := fetch(ctx)
		if err != nil {
			return lines, err
		}
		if lines, r.query.After = append(lines, page.Lines...), page.Next; !page.More {
			return lines, nil
		}
	}
}

func (r *logReader) fromFleet(ctx context.Context) (control.LogPage, error) {
	page, err := r.Client().Call(ctx, control.GetLogs, r.query)
	if err == nil || errors.Is(err, control.ErrNoAgent) {
		return page, err
	}
	return page, fmt.Errorf("cannot read the log of %s: %w", r.name, err)
}

// fromThisBoard prefers the agent, because it also has the lines that did not fit into the run directory.
func (r *logReader) fromThisBoard(ctx context.Context) (control.LogPage, error) {
	ctx, cancel := context.WithTimeout(ctx, localLogTimeout)
	defer cancel()
	page, err := r.Client().Call(ctx, control.GetLogs, r.query)
	if err == nil || errors.Is(err, fs.ErrPermission) ||
		!errors.Is(err, control.ErrNoAgent) && !logs.Running(r.Global.RunDir) {
		return page, err
	}
	page, errFiles := logs.ReadFiles(r.Global.RunDir, r.Global.StateDir, r.query)
	switch {
	case errors.Is(errFiles, logs.ErrNoLog), errFiles == nil && !r.hasBoardDirectory():
		return page, err
	case errFiles == nil && r.query.After.Run == "":
		fmt.Fprintln(r.Stderr, "The agent is not responding. This is the log that it has left.")
	}
	return page, errFiles
}

// hasBoardDirectory tells a board from a laptop that lacks a profile.
func (r *logReader) hasBoardDirectory() bool {
	return wholefile.Exists(r.Global.RunDir) || wholefile.Exists(r.Global.StateDir)
}

// follow prints these lines and then new ones, until the command is interrupted or its reader has gone. It waits for a
// board that does not respond.
func (r *logReader) follow(ctx context.Context, lines []json.RawMessage, format string) error {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	out, waiting := cli.ContextWriter(ctx, r.Stdout), false
	var err error
	for range poll.Every(ctx, time.Second) {
		if lines == nil {
			lines, err = r.read(ctx)
		}
		errPrint := r.printLog(out, lines, format)
		switch lines = nil; {
		case ctx.Err() != nil, cli.ReaderHasGone(r.Stdout):
			return nil
		case errPrint != nil:
			return errPrint
		case errors.Is(err, control.ErrRefused), errors.Is(err, remote.ErrSecret), errors.Is(err, fs.ErrPermission):
			return err
		case err != nil && !waiting:
			fmt.Fprintln(r.Stderr, "Waiting for the log to continue: "+quote.Text(err.Error()))
		}
		waiting = err != nil
	}
	return nil
}
