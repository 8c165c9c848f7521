package change

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/cmd/agent/internal/remote"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/rollout"
	"muster/internal/settings"
	"muster/profiles"
)

type applyOptions struct {
	check, yes, noWait bool
	timeout            time.Duration
}

// onlyChecked ends the output of --check.
const onlyChecked = "This was only a check: nothing was changed."

const nothingToChange = "Nothing to change: the boards already use these settings"

func (o *applyOptions) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&o.check, "check", false, "only show what would change")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	f.DurationVar(&o.timeout, "timeout", 0, "how long to wait for the rollout to finish (default: no limit)")
}

func (o *applyOptions) addNoWait(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&o.noWait, "no-wait", false, "start the rollout without waiting for it to finish")
}

func (g *Group) profileApplyCommand() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "apply FILE|-",
		Short: "Give the whole fleet all settings of a file, with rollback",
		Long: `Shows how FILE differs from the fleet's current settings, asks for confirmation,
and rolls out the new values. The agents restart one at a time, and each must
pass a health check. If one fails, all boards roll back and the exit code is 1.
In a large fleet, most standbys restart in batches. Offline boards apply the
settings when they come back.

Applied settings override each board's profile file, but do not modify it. A key
that is missing from FILE is reset to its default, but a FILE that would clear
backup.to or alert.ping is refused. The secret in FILE is not applied. This
command cannot change the cluster name, the ports, etcd.tls, owner_keys or
per-board keys such as hostname.

If FILE has a different secret than your default profile, it may be meant for
another fleet. The command is then refused until you name one with --profile.`,
		Example: `  agent profile apply lab.yaml
  agent profile apply lab.yaml --check      only show what would change`,
		Args: oneFile,
		RunE: func(cmd *cobra.Command, args []string) error { return g.applyProfile(cmd.Context(), args[0], o) },
	}
	o.add(cmd)
	o.addNoWait(cmd)
	return cmd
}

func (g *Group) profileBackCommand() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "back",
		Short: "Roll the whole fleet back to its previous settings",
		Long: `Restores the settings from before the last "set" or "apply". If that was the
first change, each board returns to its own profile file. Running "back" a
second time undoes the first "back". The profile on a laptop is not changed.

If settings are still being rolled out, this command cancels that rollout. If
the last change failed, it does nothing, because that change was already rolled
back. If the command is interrupted on a laptop, you can safely run it again: it
waits for the rollback that it already started.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return g.profileBack(cmd.Context(), o) },
	}
	o.add(cmd)
	o.addNoWait(cmd)
	return cmd
}

// readApplied reads and checks the profile to apply, from a file or from standard input.
func (g *Group) readApplied(ctx context.Context, file string) (p *profiles.Profile, text []byte, err error) {
	if file == cli.StandardStream {
		file = cli.InputName
		text, err = g.InputProfile(ctx)
	} else if text, err = profiles.Read(file); errors.Is(err, fs.ErrNotExist) {
		err = exit.Usage(problem.Hint(`check the file name, or run "agent profile show" to print the board's `+
			"settings"), "%w", err)
	}
	if err != nil {
		return nil, nil, err
	}
	if p, err = profiles.ParseSettings(file, text); err == nil {
		// The file's secret_file is not read on any board.
		profilefile.WarnOfFlaws(g.App, slices.DeleteFunc(profiles.Flaws(file, text), func(f profiles.Flaw) bool {
			return f.Key == "secret_file"
		}))
	}
	return p, text, err
}

func (g *Group) checkApply(o applyOptions) error {
	if o.timeout < 0 {
		return cli.BadTimeout(o.timeout)
	}
	return g.CanConfirm(o.yes || o.check)
}

func (g *Group) applyProfile(ctx context.Context, file string, o applyOptions) error {
	p, text, err := g.readApplied(ctx, file)
	if err == nil {
		err = g.checkApply(o)
	}
	if err != nil {
		return err
	}
	if err := g.refuseOtherFleet(file, text); err != nil {
		return err
	}
	if p, err = g.withWholePing(ctx, p); err != nil {
		return err
	}
	values := p.Settings().Only(settings.Rolling)
	request := settingsRequest{Values: values,
		digest: remote.Digest("profile apply", values.String())}
	if over, err := g.followEarlierSettings(ctx, o, request); over {
		return err
	}
	fleet, err := fleetwide.ReadFleet(ctx, g.Client())
	if err != nil {
		return err
	}
	if err := fleetwide.AdmitSettings(p, cli.FileName(file), profiles.KeyLines(text), fleet); err != nil {
		return err
	}
	differences := values.Differences(fleet.Boards)
	if err := refuseClearing(file, differences, len(fleet.Boards)); err != nil {
		return err
	}
	desired := fleet.Editions.Desired
	// An edition that changes no living board still reaches those that are off, and ends the report of a failure.
	lateToo := len(fleet.Gone) == 0 && desired.Number == 0 || maps.Equal(values, settings.Values(desired.Values))
	if len(differences) == 0 && lateToo && !fleet.Failed {
		return g.Println(nothingToChange)
	}
	var shown strings.Builder
	shown.WriteString(changesText(differences, fleet))
	for _, caution := range p.Cautions(fleet.Boards, fleet.Voters) {
		shown.WriteString(caution.String() + ".\n")
	}
	return g.rollOut(ctx, o, fleet, request, shown.String())
}

// refuseClearing keeps a file from clearing the destination of the external copies or of the alarm. The file probably
// predates the setting.
func refuseClearing(file string, differences []settings.Difference, boards int) error {
	for _, d := range differences {
		if d.To != `""` {
			continue
		}
		refuse := func(what string, remedy problem.Remedy) error {
			return exit.Refuse(fmt.Sprintf("%s would %s, because it does not set %s, which is now %s",
				quote.Text(cli.FileName(file)), what, d.Key, output.OneLine(d.Before(boards))), remedy)
		}
		switch d.Key {
		case "backup.to":
			return refuse("end the external copies of the snapshots", problem.KeepExternalCopies.Remedy())
		case settings.PingKey:
			return refuse("end the pings to your monitoring service", problem.KeepPings.Remedy())
		}
	}
	return nil
}

func (g *Group) profileBack(ctx context.Context, o applyOptions) error {
	if err := g.checkApply(o); err != nil {
		return err
	}
	request := settingsRequest{Back: true, digest: remote.Digest("profile back")}
	if over, err := g.followEarlierSettings(ctx, o, request); over {
		return err
	}
	progress, err := g.Client().Ask(ctx, control.GetRollout)
	if err != nil {
		return err
	}
	switch e := progress.Newest; {
	case e != nil && e.State == "open":
		return g.cancelSettings(ctx, o, *e)
	case e != nil && e.State == "failed":
		// One more step back would undo a good change.
		return g.Println(fmt.Sprintf("Settings revision %d has already been rolled back. To restore older settings, "+
			"apply a profile file that has them",
			e.Number))
	}
	fleet, err := fleetwide.ReadFleet(ctx, g.Client())
	if err != nil {
		return err
	}
	if fleet.Editions.Desired.Number == 0 {
		return exit.Refuse("there is nothing to roll back, because no settings change has been rolled out to this fleet",
			problem.NoEarlierSettings.Remedy())
	}
	values := settings.Values(fleet.Editions.Previous.Values)
	file, err := profilefile.BoardFile(ctx, g.App)
	if err != nil {
		return err
	}
	restored := settings.Values(fleet.Editions.Restored)
	if restored == nil {
		restored = values // the agent could not work them out
	}
	p, err := file.Overlaid(file.Ruling(restored, nil))
	if err != nil {
		return fmt.Errorf("nothing was rolled back, because the previous settings conflict with the board's profile "+
			"file: %w", err)
	}
	before := fmt.Sprint("settings revision ", fleet.Editions.Previous.Number)
	boards := fleet.Boards
	if len(values) == 0 {
		before, boards = "each board's profile file", boards[:1] // the other files are not known here
	} else if len(restored.Differing(values)) > 0 {
		before, boards = before+" plus the local edits in each board's profile file", boards[:1]
	}
	if err := fleetwide.AdmitSettings(p, before, nil, fleet); err != nil {
		return err
	}
	shown := fleet
	shown.Boards = boards
	// In a key that neither revision has, each board keeps its own value.
	changes := slices.DeleteFunc(p.Settings().Only(settings.Rolling).Differences(boards), func(d settings.Difference) bool {
		return values[d.Key] == "" && fleet.Editions.Desired.Values[d.Key] == "" && len(boards) > 1
	})
	request.Values = values
	return g.rollOut(ctx, o, fleet, request, "Roll back to "+before+".\n"+changesText(changes, shown))
}

// cancelSettings takes back an edition that is still rolling out.
func (g *Group) cancelSettings(ctx context.Context, o applyOptions, e rollout.EditionState) error {
	text := fmt.Sprintf("Settings revision %d is still being rolled out. This will cancel it, and roll back the "+
		"boards that have applied it.",
		e.Number)
	if o.check {
		return g.Println(text + "\n" + onlyChecked)
	}
	if err := g.Confirm(ctx, o.yes, text); err != nil {
		return err
	}
	if err := g.resume(ctx, true, "the rollout had already ended"); err != nil || o.noWait {
		return err
	}
	_, err := g.awaitSettings(ctx, o, e.ID)
	return err
}

// changesText shows what will change, and what the owner should know of it.
func changesText(differences []settings.Difference, fleet fleetwide.Fleet) string {
	var b strings.Builder
	t := output.NewTable(&b)
	fmt.Fprintln(t, "KEY\tNOW\tNEW")
	var notes []string
	for _, d := range differences {
		fmt.Fprintf(t, "%s\t%s\t%s\n", d.Key, d.Before(len(fleet.Boards)), d.After())
		if why := settings.Unproven(d.Key); why != "" {
			notes = append(notes,
				"Check this setting yourself. The health check cannot detect a wrong value of "+d.Key+": "+why+".")
		}
	}
	t.Flush()
	if len(differences) == 0 {
		b.Reset()
		notes = append(notes, "The online boards already use these values.")
	} else if fleet.Voters == 1 {
		notes = append(notes, "There is only one voter, so the cluster is unavailable while its etcd restarts.")
	}
	if len(fleet.Gone) > 0 {
		notes = append(notes, "These boards are offline, and will apply the settings when they come back: "+
			strings.Join(fleet.Gone, ", ")+".")
	}
	return b.String() + strings.Join(append(notes, ""), "\n")
}

// batchNote tells the owner of a fleet with so many standbys that not all go one at a time; else it is "".
func batchNote(standbys int) string {
	if standbys < rollout.BatchesFrom {
		return ""
	}
	return "\nOnce the voters have passed their health checks, the remaining standbys follow in batches of increasing size."
}

// restartText says how many boards restart for an edition, and how long that takes. What a way back changes depends on
// each board's file, so it counts them all.
func restartText(request control.EditionRequest, boards []control.Report) string {
	boards = slices.DeleteFunc(slices.Clone(boards), func(b control.Report) bool {
		return !request.Back && len(settings.Values(request.Values).Differing(b.Settings)) == 0
	})
	if len(boards) == 0 {
		return "This will save the settings as a new revision, without restarting the online boards."
	}
	which, standbys := output.Count(len(boards), "board"), 0
	if len(boards) > 1 {
		which += ", one at a time"
	}
	for _, b := range boards {
		if b.Role == "standby" {
			standbys++
		}
	}
	return fmt.Sprintf("This will restart the agent on %s (%s).\nIf a board fails its health check, the change is "+
		"rolled back on all boards.%s", which, rolloutEstimate(rollout.Settings, boards), batchNote(standbys))
}

// rollOut shows text, asks for confirmation, requests the edition and follows its rollout.
func (g *Group) rollOut(ctx context.Context, o applyOptions, fleet fleetwide.Fleet, request settingsRequest,
	text string) error {
	if o.check {
		return g.Println(output.Printable(text + onlyChecked))
	}
	if err := g.Confirm(ctx, o.yes, text+restartText(request.EditionRequest, fleet.Reports)); err != nil {
		return err
	}
	request.After = fleet.Editions.Newest
	if err := g.rememberSettings(ctx, request, fleet.Editions); err != nil {
		return err
	}
	id, err := g.Client().Call(ctx, control.ApplySettings, request.EditionRequest)
	if err != nil {
		return refusedRollout(err)
	}
	return g.followSettings(ctx, o, fleet, request, id)
}

// followSettings reports the outcome of the edition that a request has created.
func (g *Group) followSettings(ctx context.Context, o applyOptions, fleet fleetwide.Fleet, request settingsRequest,
	id string) error {
	if o.noWait {
		g.Laptop.Fleet.Forget(request.digest)
		return g.Println("The rollout has started. Run " + g.Reader().Quoted("agent rollout") + " to see its progress.")
	}
	p, err := g.awaitSettings(ctx, o, id)
	if err == nil || haltedForGood(p, id) {
		g.Laptop.Fleet.Forget(request.digest)
	}
	if err != nil {
		return err
	}
	late, err := fleet.Outcome(ctx, g.Client(), id, p)
	if err != nil {
		return err
	}
	return g.Println(output.Printable(appliedText(p, late)))
}

// haltedForGood reports whether a rollout has halted and this revision can no longer succeed. Otherwise it continues
// when its board comes back or the owner resumes it, so a laptop has not seen its end yet.
func haltedForGood(p control.Rollout, id string) bool {
	if p.State != rollout.Halted || p.Newest == nil {
		return false
	}
	return p.Newest.ID != id || p.Newest.State == "failed"
}

// appliedText is the result of an edition that has passed on all boards but the late ones.
func appliedText(p control.Rollout, late []string) string {
	passed := slices.DeleteFunc(slices.Clone(p.Boards), func(b rollout.BoardProgress) bool {
		return b.Step == "unsupported" || slices.Contains(late, b.Name)
	})
	text := fmt.Sprintf("Settings applied to %s (revision %d)", output.Count(len(passed), "board"), p.Newest.Number)
	if len(late) > 0 {
		text += ". Not yet applied to these boards, which will catch up when they are online and healthy: " +
			strings.Join(late, ", ")
	}
	return text
}

func (g *Group) awaitSettings(ctx context.Context, o applyOptions, id string) (control.Rollout, error) {
	return g.awaitRollout(ctx, o.timeout, "rolls it back", fleetwide.WatchEdition(id))
}

// refuseOtherFleet keeps the file of one fleet from resetting the settings of the default one. The cluster's name does
// not prevent that, because many fleets are called "lab".
func (g *Group) refuseOtherFleet(file string, text []byte) error {
	l := g.Laptop
	if l.Fleet == nil || l.ProfileFlag.Given {
		return nil
	}
	if p, err := profiles.Parse(file, text); err != nil || p.Secret == l.Profile.Secret {
		return nil // a file with only settings names no fleet
	}
	return exit.Refuse(fmt.Sprintf("this would change the fleet of %s, but %s has a different secret and may be meant "+
		"for another fleet", quote.Text(l.ProfileFlag.Text), quote.Text(cli.FileName(file))), problem.NameTheFleet.Remedy())
}
