package database

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"muster/agent/postgresql"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/logging"
	"muster/internal/quote"
)

// serviceCommands are the processes of the PostgreSQL setup. Only its units and its script run them.
func (g *Group) serviceCommands() (commands []*cobra.Command) {
	add := func(name, short string, run func(context.Context) error) {
		commands = append(commands, &cobra.Command{Use: name, Short: short, Hidden: true, Args: cli.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error { return run(cmd.Context()) }})
	}
	add("run", "Run the service", g.runPostgreSQL)
	add("may-promote", "Fail unless Patroni may promote this board", postgresql.MayPromote)
	add(postgresql.StartVerb, "Run Patroni once the service allows it",
		func(ctx context.Context) error { return postgresql.StartPatroni(ctx, g.Environ) })
	add("progress", "Print how far this board's first setup has got", g.printProgress)
	return commands
}

func (g *Group) runPostgreSQL(ctx context.Context) error {
	if g.Service.IsRoot() {
		return exit.Fail("this service must not run as root", "muster-postgresql.service runs it as the user postgres")
	}
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	reloads := make(chan os.Signal, 1)
	signal.Notify(reloads, syscall.SIGHUP)
	return postgresql.Run(ctx, logging.New(g.App), reloads)
}

// printProgress prints one line, whose first word is done, stop or step.
func (g *Group) printProgress(ctx context.Context) error {
	state, err := postgresql.NewClient().State(ctx)
	if err != nil {
		return err
	}
	word := "step"
	if state.Progress.Done {
		word = "done"
	} else if state.Progress.Stopped {
		word = "stop"
	}
	_, err = fmt.Fprintln(g.Stdout, word, quote.Text(state.Progress.Step))
	return err
}
