package service

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/action"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/host"
	"muster/cmd/agent/internal/ownerkey"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/signed"
	"muster/profiles"
)

func (g *Group) hostnameCommand() *cobra.Command {
	var fromProfile bool
	var o cli.OperationOptions
	var key ownerkey.Options
	cmd := &cobra.Command{
		Use:   "hostname {NAME | --from-profile}",
		Short: "Set a board's host name",
		Long: `Sets the host name, lists it in /etc/hosts, keeps cloud-init from restoring the
old one, and restarts Avahi. {id} in NAME stands for the first six digits of the
board ID. NAME overrides the profile's hostname on this board.` + action.Help + `
A name that another board of the fleet has is then refused (exit code 5).`,
		Example: "  sudo agent hostname shelf-left\n  agent hostname shelf-left --board lab-3",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 1 || fromProfile == (len(args) == 1) {
				return exit.Usage(cli.HelpHint("hostname"), "give either one NAME or --from-profile")
			}
			chosen, typed := "", "--from-profile"
			if !fromProfile {
				chosen, typed = args[0], quote.Shell(args[0])
				if _, err := profiles.ExpandHostname(chosen, "000000"); err != nil {
					return exit.Usage(cli.HelpHint("hostname"), "NAME %w", err)
				}
			}
			if g.Laptop.Fleet != nil {
				return g.renameFromLaptop(cmd.Context(), o, key, chosen)
			}
			if !g.Service.IsRoot() {
				return exit.Fail("only root can set the host name", "sudo agent hostname "+typed)
			}
			return host.SetHostname(cmd.Context(), g.App, g.Service, chosen)
		},
	}
	cmd.Flags().BoolVar(&fromProfile, "from-profile", false, "apply the profile's hostname as at boot, without "+
		"replacing a name that you chose")
	o.Add(cmd.Flags())
	action.AddKeyFlags(g.App, cmd, &key)
	return cmd
}

// namePatience is how long the agent gets to notice its new name, which the next command may use. An agent that was
// started with --name never does.
const namePatience = 10 * time.Second

// renameFromLaptop sets the host name of the board of --board.
func (g *Group) renameFromLaptop(ctx context.Context, o cli.OperationOptions, key ownerkey.Options, chosen string) error {
	if err := g.CheckOperation(o); err != nil {
		return err
	}
	r, err := action.Prepare(ctx, g.App, key, signed.Action{Verb: signed.Hostname, Name: chosen})
	if err != nil {
		return err
	}
	before := r.Before.Status
	name, err := profiles.ExpandHostname(chosen, before.Board.ID)
	if err != nil {
		return err
	}
	for _, b := range before.Boards {
		if b.ID != before.Board.ID && strings.EqualFold(b.Name, name) {
			return exit.Refuse("another board of the fleet is already named "+name, problem.ActionNameTaken.Remedy(b.Name))
		}
	}
	var renamed time.Time
	if err := r.Perform(ctx, o.Yes, r.Name+" will be renamed to "+name+".", o.Timeout, func(now control.ActionState) bool {
		if now.Root.Ended && renamed.IsZero() {
			renamed = time.Now()
		}
		return now.Root.Ended && (strings.EqualFold(now.Status.Board.Name, name) || time.Since(renamed) > namePatience)
	}); err != nil {
		return err
	}
	return r.Say(r.Name + " is now named " + name)
}
