package start

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"muster/cmd/agent/internal/card"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/provision"
	"muster/profiles"
)

type cardOptions struct {
	dir, packageFile, application, name string
	bootstrap, check, yes               bool
}

func (g *Group) cardCommand() *cobra.Command {
	var o cardOptions
	cmd := &cobra.Command{
		Use:   "card [DIR]",
		Short: "Prepare a flashed SD card, so that its board joins the fleet",
		Long: `Writes Muster's package, the profile and a cloud-init hook to the boot partition
of an SD card. The board then installs Muster at its next boot, without internet
access. The image must use cloud-init, as Raspberry Pi OS (trixie or later) and
Ubuntu Server do. The Imager's settings and your user-data stay as they are.

The command finds the mounted boot partition, or takes the folder DIR. It shows
what it will change and asks first. You can safely repeat it. It refuses a card
that allows a login with the image's default password, or whose user-data
cloud-init would ignore.

A card may create a cluster only if "agent init" made the profile on this
computer, and no cluster has been seen since. Every other card only joins, and
gets the running fleet's settings and version. After the loss of all cards,
prepare new ones in the same way, and then run "agent recover --from FOLDER".

--name sets the board's host name, instead of the profile's pattern or a name in
user-data. It is refused if another board of the fleet has that name.

If a board does not join, put its card back into this computer and use --check.`,
		Example: `  agent card                                  once for each flashed card
  agent card --name shelf-left                choose the board's host name
  agent card /mnt --application postgresql    also set up PostgreSQL
  agent card --check                          what happened at the last boot?`,
		Args: cli.WithUsage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := o.validate(cmd, args); err != nil {
				return err
			}
			user, _ := g.Getenv("USER")
			c, err := card.Computer{Root: "/", User: user}.Open(o.dir)
			if err != nil {
				return err
			}
			if o.check {
				return g.explainCard(c)
			}
			ctx, stop := cli.UntilSignal(cmd.Context())
			defer stop()
			return g.prepareCard(ctx, c, o)
		},
	}
	f := cmd.Flags()
	f.StringVar(&o.packageFile, "package", "", "install this .deb `FILE`, not the one that came with the program")
	f.StringVar(&o.application, "application", "",
		"also set up the application `NAME`, postgresql or k3s, on this card and on later ones")
	f.StringVar(&o.name, "name", "", "give the board this host `NAME` at its first boot")
	f.BoolVar(&o.bootstrap, "bootstrap", false, "allow the board to create a new, empty cluster")
	f.BoolVar(&o.check, "check", false, "change nothing, and explain what happened at the card's last boot")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	return cmd
}

func (o *cardOptions) validate(cmd *cobra.Command, args []string) error {
	// An unset variable in a script must not select whatever card or package is found.
	if len(args) > 0 {
		if o.dir = args[0]; o.dir == "" {
			return exit.Usage(cli.HelpHint("card"), "DIR is empty")
		}
	}
	if cmd.Flags().Changed("package") && o.packageFile == "" {
		return exit.Usage(cli.HelpHint("card"), "--package is empty")
	}
	if cmd.Flags().Changed("name") {
		if _, err := profiles.ExpandHostname(o.name, "000000"); err != nil {
			return exit.Usage(cli.HelpHint("card"), "--name %w", err)
		}
	}
	if cmd.Flags().Changed("application") {
		o.application = strings.ToLower(o.application)
		return provision.CheckApplication(o.application)
	}
	return nil
}

func (g *Group) explainCard(c card.Card) error {
	story, err := c.LastBoot()
	if err != nil {
		return err
	}
	return g.Println(output.Printable("Card: " + c.Dir + "\n" + story))
}

// prepareCard makes all checks, and asks, before it writes anything.
func (g *Group) prepareCard(ctx context.Context, c card.Card, o cardOptions) error {
	if err := cmp.Or(c.CheckImage(), provision.NeedProfile(g.App), g.CanConfirm(o.yes)); err != nil {
		return err
	}
	recorded, err := provision.Application(g.App)
	if err != nil {
		return err
	}
	fleet, err := provision.AskFleet(ctx, g.App)
	if err != nil {
		return err
	}
	plan, err := provision.NewPlan(g.App, provision.Options{Bootstrap: o.bootstrap, Packages: o.packages()}, fleet)
	if err != nil {
		return err
	}
	name := provision.CardName{Wanted: o.name, Before: c.Name()}
	nameWarning, err := plan.CheckName(name, fleet)
	if err != nil {
		return err
	}
	deb, err := plan.Package(c.Arch())
	if err != nil {
		return err
	}
	application := cmp.Or(o.application, recorded)
	changes, err := c.Changes(card.Contents{Package: deb.Package, PackageFile: deb.File, Profile: plan.Profile,
		ProfileText: plan.ProfileText(), Bootstrap: o.bootstrap && plan.MayBootstrap,
		Application: application, Name: o.name, MayBeOutdated: fleet.Settings == nil && !plan.MayBootstrap})
	if err != nil {
		return err
	}
	if err := changes.CheckWritable(); err != nil {
		return err
	}
	isAnother := !c.MayBootstrapLike(plan.Profile)
	if err := plan.CheckAnotherCard(); isAnother && err != nil {
		return err
	}
	if o.application != "" && recorded != "" && o.application != recorded {
		changes.Warnings = append(changes.Warnings, fmt.Sprintf("Earlier cards set up %s. This card and later ones "+
			"will set up %s instead.", recorded, o.application))
	}
	if nameWarning != "" {
		changes.Warnings = append(changes.Warnings, nameWarning)
	}
	if err := g.Confirm(ctx, o.yes, changes.Describe(plan.Notes)); err != nil {
		return err
	}

	// First, because a repeat after an interruption takes a card with the profile for one that has been counted.
	if isAnother {
		if err := plan.CountCard(); err != nil {
			g.warnOfCard(err, "the card is not affected, but this computer cannot count it. Prepare no more cards than "+
				"the profile's boards before the cluster exists")
		}
	}
	if err := changes.Apply(ctx); err != nil {
		return exit.Fail("the card is not ready: "+err.Error(),
			"check that the card is still inserted, and run the command again. If it fails again, try another card")
	}
	if err := plan.RememberName(name); err != nil {
		g.warnOfCard(err, "the card is not affected, but make sure yourself that no later card gets the same name")
	}
	if err := plan.Keep(deb); err != nil {
		g.warnOfCard(err, "the card is not affected, but the first upgrade will need --from with this package")
	}
	if o.application != "" && o.application != recorded {
		if err := provision.RememberApplication(g.App, o.application); err != nil {
			g.warnOfCard(err, "the card is not affected, but add --application for each later card too")
		}
	}
	return g.Println(`The card is ready. Eject it, put it into a board, and switch the board on. To follow the ` +
		`boards, run "agent status --watch".`)
}

func (o *cardOptions) packages() []string {
	if o.packageFile == "" {
		return nil
	}
	return []string{o.packageFile}
}

func (g *Group) warnOfCard(err error, hint string) {
	warning := exit.New(exit.Failed, err, hint)
	warning.What = "card"
	warning.Print(g.Stderr, g.Reader())
}
