package change

import (
	"bytes"
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"aead.dev/minisign"
	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/ownerkey"
	"muster/cmd/agent/internal/provision"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/debfile"
	"muster/internal/rollout"
	"muster/internal/signed"
)

// allOptions are the flags with which upgrade and reboot sign and start a rollout in one step.
type allOptions struct {
	all   bool
	sign  signOptions
	start applyOptions
	key   ownerkey.File
}

func (o *allOptions) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.all, "all", false, cmd.Name()+" all boards, one at a time")
	o.sign.key.AddFlags(cmd.Flags())
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if !o.all && o.sign.key != (ownerkey.Options{}) {
			return exit.Usage(cli.AllHint(cmd.Name()), "--key and --passphrase-file work only with --all")
		}
		return nil
	}
}

// repeatedWithin is how long after its signing a running reboot counts as the one that the owner asks for. An older one
// has probably ended long ago, and only a board that was off is catching up.
const repeatedWithin = time.Hour

func (g *Group) rebootAll(ctx context.Context, o allOptions) error {
	view, err := g.fleetToChange(ctx, &o)
	if err != nil {
		return err
	}
	if running, found := view.Running(rollout.Reboot); found {
		if g.Now().Sub(time.Unix(running.Serial, 0)) > repeatedWithin {
			return view.RefuseInProgress()
		}
		return g.followRunning(ctx, o.start, running, view.Reports)
	}
	o.sign.reboot = true
	return g.signAndStart(ctx, o, view.Reports)
}

func (g *Group) upgradeAll(ctx context.Context, o allOptions, files []string) error {
	news, olds, err := sortPackages(&o.sign, files)
	if err != nil {
		return err
	}
	view, err := g.fleetToChange(ctx, &o)
	if err != nil {
		return err
	}
	target, reports := news[0].Version, view.Reports
	if running, found := view.Running(rollout.Package); found && running.Version == target {
		return g.followRunning(ctx, o.start, running, reports)
	}
	if err := view.RefuseUpgradeInProgress(); err != nil {
		return err
	}
	s, err := g.Client().Status(ctx)
	if err != nil {
		return err
	}
	store := provision.KeptPackages(g.App, o.sign.cluster)
	var newer, missing []string
	for _, run := range runningPackages(news, reports, s.Boards) {
		_, named := signed.Request{Packages: olds}.Find(run.Version, run.Arch)
		if named || run.Version == target {
			continue
		}
		// To name a newer package permits a downgrade, so only the user may do that.
		if order, err := debfile.Compare(run.Version, target); err != nil || order > 0 {
			newer = append(newer, run.Version)
		} else if file := store.Find(run.Version, run.Arch); file != "" {
			o.sign.olds = append(o.sign.olds, file)
		} else if run.online || len(o.sign.olds) == 0 {
			missing = append(missing, run.Name())
		}
	}
	upToDate := len(reports.Silent) == 0 &&
		!slices.ContainsFunc(s.Boards, func(b control.BoardSeen) bool {
			return !b.Left && b.Version != nil && *b.Version != target
		})
	switch {
	case upToDate:
		return g.Println(output.Printable("All online boards already run version " + target + "."))
	case len(missing) > 0:
		return exit.Usage("run the command again, and add --from with that package file. Later upgrades from this "+
			"computer will not need --from",
			"a rollback needs the package that the boards run now, and this computer has no copy of %s", missing[0])
	case len(o.sign.olds) == 0 && len(newer) > 0:
		return exit.Usage("to downgrade, add --from with the package that the boards run now",
			"the boards run version %s, which is newer than %s", newer[0], target)
	case len(o.sign.olds) == 0:
		return exit.Usage("give a new package for each architecture in the fleet, and the current ones with --from",
			"found no board that can be upgraded with %s", strings.Join(o.sign.news, ", "))
	}
	return g.signAndStart(ctx, o, reports)
}

// sortPackages adds the arguments to the new or the old files of o. After "--from OLD/*.deb", a shell leaves all old
// packages but one among the arguments.
func sortPackages(o *signOptions, arguments []string) (news, olds []signed.Package, err error) {
	flagged := len(o.olds)
	for i, file := range slices.Concat(o.olds, arguments) {
		switch p, err := describePackage(file); {
		case err != nil:
			return nil, nil, err
		case i < flagged:
			olds = append(olds, p)
		case slices.ContainsFunc(olds, func(old signed.Package) bool { return old.Version == p.Version }):
			olds, o.olds = append(olds, p), append(o.olds, file)
		case len(news) > 0 && p.Version != news[0].Version:
			return nil, nil, errTwoVersions(news[0].Version, p.Version)
		default:
			news, o.news = append(news, p), append(o.news, file)
		}
	}
	if len(news) == 0 {
		err = errSameVersion(olds[len(olds)-1].Version)
	}
	return news, olds, err
}

// runningPackage is a version and architecture that a board runs, or may run.
type runningPackage struct {
	signed.Package
	online bool
}

// runningPackages lists what the boards run, within the architectures of the new packages. Online boards come first.
// Gossip does not tell the architecture of the others.
func runningPackages(news []signed.Package, reports control.Reports, seen []control.BoardSeen) (all []runningPackage) {
	add := func(version, arch string, online bool) {
		for _, p := range news {
			run := runningPackage{signed.Package{Version: version, Arch: p.Arch}, online}
			if (arch == p.Arch || !online) && !slices.Contains(all, run) {
				all = append(all, run)
			}
		}
	}
	for _, r := range reports.Boards {
		if r.Following != nil {
			add(r.Version, r.Following.Arch, true)
		}
	}
	for _, b := range seen {
		if !b.Alive && !b.Left && b.Version != nil {
			add(*b.Version, "", false)
		}
	}
	return all
}

// fleetToChange returns the state of the fleet, and completes o. A board must not choose which cluster a laptop signs for.
func (g *Group) fleetToChange(ctx context.Context, o *allOptions) (fleetwide.View, error) {
	if err := g.checkApply(o.start); err != nil {
		return fleetwide.View{}, err
	}
	key, err := o.sign.key.Load(ctx, g.App)
	if err != nil {
		return fleetwide.View{}, err
	}
	o.key = key
	view, err := fleetwide.ReadView(ctx, g.Client())
	if o.sign.cluster, o.sign.serial = view.Reports.Cluster, g.Now().Unix(); g.Laptop.Fleet != nil {
		o.sign.cluster = g.Laptop.Profile.Cluster
	}
	return view, err
}

// signAndStart asks before it signs, because any board that has seen a signature could start the rollout.
func (g *Group) signAndStart(ctx context.Context, o allOptions, reports control.Reports) error {
	request, files, err := describeRollout(o.sign)
	if err != nil {
		return err
	}
	// This comes last, so that nobody types a passphrase for a command that was bound to fail.
	key, err := o.key.Unlock(ctx, g.App)
	if err != nil {
		return err
	}
	boards, err := fleetwide.Admit(request, key.Public().(minisign.PublicKey).String(), reports)
	if err != nil {
		return err
	}
	if err := g.Confirm(ctx, o.start.yes, startText(request, boards, reports, g.Laptop.Fleet == nil)); err != nil {
		return err
	}
	var bundle bytes.Buffer
	envelope, err := g.writeSigned(&bundle, request, files, key)
	if err != nil {
		return err
	}
	if _, err := g.Client().Call(ctx, control.CheckSigned, envelope); err != nil { // a refusal need not wait for the upload
		return refusedRollout(err)
	}
	whole := io.NewSectionReader(bytes.NewReader(bundle.Bytes()), 0, int64(bundle.Len()))
	if err := g.Client().StartSigned(ctx, whole); err != nil {
		return refusedRollout(err)
	}
	return g.awaitSignedRollout(ctx, o.start, request, envelope.ID(), reports)
}
