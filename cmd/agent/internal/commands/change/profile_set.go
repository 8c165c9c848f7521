package change

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/quote"
	"muster/internal/settings"
	"muster/profiles"
)

func (g *Group) profileSetCommand() *cobra.Command {
	var o applyOptions
	var typed settings.Values
	cmd := &cobra.Command{
		Use:   "set KEY=VALUE...",
		Short: "Change settings of the whole fleet, with rollback",
		Long: `Changes the named keys on all boards, and leaves the other settings as they are.
It shows the changes and asks for confirmation. The agents then restart one at a
time, and each must pass a health check. If one fails, all boards roll back and
the exit code is 1. Offline boards apply the settings when they come back.

Write a key with its section, as in etcd.quota, and a value as in a profile. A
list is replaced whole, and commas separate its items. KEY= restores the
default. This command cannot change the secret, the cluster name, the ports,
etcd.tls, owner_keys or per-board keys such as hostname.

On a laptop, the command waits until the rollout has succeeded, and then writes
the values into your profile, keeping its comments. If it is interrupted, run it
again. The boards' own profile files are not modified.`,
		Example: `  agent profile set etcd.history=2h
  agent profile set boards=5 voters=5 --check      only show what would change
  agent profile set never_vote=pi-7,pi-8
  agent profile set backup.to=                     restore the default`,
		Args: func(_ *cobra.Command, args []string) (err error) {
			typed, err = readAssignments(args)
			return err
		},
		RunE: func(cmd *cobra.Command, _ []string) error { return g.setProfile(cmd.Context(), typed, o) },
	}
	o.add(cmd)
	return cmd
}

func (g *Group) setProfile(ctx context.Context, typed settings.Values, o applyOptions) error {
	if err := g.checkApply(o); err != nil {
		return err
	}
	request := settingsRequest{digest: remote.Digest("profile set", typed.String()), typed: typed}
	values, err := g.setOnFleet(ctx, o, request, typed)
	if url := values[settings.PingKey]; err == nil && url != "" && url != `""` && !o.check && !o.noWait {
		defer g.reportPing(ctx) // after the profile's update, which must not wait for it
	}
	if g.Laptop.Fleet == nil {
		return err
	}
	if err == nil {
		return g.updateLaptopProfile(values, o.check)
	}
	if _, pending := g.Laptop.Fleet.Unseen(request.digest); pending && exit.Of(err).Code != exit.Refused {
		g.Note("your profile has not been updated yet. Run the same command again to finish")
	}
	return err
}

// setOnFleet returns the values of the typed keys, as the fleet spells them.
func (g *Group) setOnFleet(ctx context.Context, o applyOptions, request settingsRequest, typed settings.Values) (
	settings.Values, error) {
	if over, err := g.followEarlierSettings(ctx, o, request); err != nil {
		return nil, err
	} else if over {
		e, err := g.Client().Ask(ctx, control.GetEditions)
		return valuesOf(typed.Keys(), e.Desired.Values), err
	}
	fleet, err := fleetwide.ReadFleet(ctx, g.Client())
	if err != nil {
		return nil, err
	}
	plan, err := planSet(typed, fleet)
	if err != nil {
		return nil, err
	}
	if !plan.needed {
		return plan.named, g.Println(nothingToChange)
	}
	request.EditionRequest = control.EditionRequest{Values: plan.revision}
	return plan.named, g.rollOut(ctx, o, fleet, request, plan.text)
}

// updateLaptopProfile writes values into the profile, whose next "apply" would otherwise undo them. The fleet has them
// by now, so a failure is only a warning.
func (g *Group) updateLaptopProfile(values settings.Values, check bool) error {
	path := g.Laptop.ProfileFlag.Text
	name := quote.Text(cli.FileName(path))
	if len(values.Differing(g.Laptop.Profile.Settings())) == 0 && path == cli.StandardStream {
		return nil
	}
	changed, err := profilefile.Update(path, check, func(text []byte) ([]byte, error) {
		return profiles.Edit(text, values)
	})
	switch {
	case err != nil:
		fmt.Fprintf(g.Stderr, "agent: warning: cannot update %s: %s. Put these values into your profile yourself, or "+
			"applying it will undo them:\n%s", name, output.OneLine(err.Error()), output.Printable(profileLines(values)))
		return nil
	case !changed:
		return nil
	case check:
		return g.Println("Without --check, this would also update " + name + ".")
	}
	return g.Println("Updated " + name)
}

// profileLines writes values as an indented excerpt of a profile.
func profileLines(values settings.Values) string {
	var b strings.Builder
	last := ""
	for _, key := range values.Keys() {
		value := values[key]
		if settings.Shown(key, value) != value { // the masked form must not end up in a profile
			value = "(use the URL that you typed, which is not repeated here)"
		}
		section, name, nested := strings.Cut(key, ".")
		if nested && section != last {
			fmt.Fprintf(&b, "  %s:\n", section)
		}
		if last = section; nested {
			fmt.Fprintf(&b, "    %s: %s\n", name, value)
		} else {
			fmt.Fprintf(&b, "  %s: %s\n", key, value)
		}
	}
	return b.String()
}
