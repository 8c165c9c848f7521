package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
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

func (o *applyOptions) add(cmd *cobra.Command) {
	f := cmd.Flags()
	f.BoolVar(&o.check, "check", false, "only show what would change")
	f.BoolVarP(&o.yes, "yes", "y", false, "do not ask for confirmation")
	f.BoolVar(&o.noWait, "no-wait", false, "start the rollout and return at once")
	f.DurationVar(&o.timeout, "timeout", 0, "how long to wait for completion (default: as long as it takes)")
}

func (a *app) profileApplyVerb() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "apply FILE|-",
		Short: "Change the settings of the whole fleet, with rollback",
		Long: `Shows how FILE differs from the settings that the boards run with, asks for
confirmation, and rolls the new values out. One board at a time restarts with
them and must pass a health check. If one fails, all boards roll back and the
exit code is 1. A large fleet takes its later standbys in batches. Boards that
are off catch up when they return.

No board's profile file is changed. A key that FILE leaves out gets its default.
The secret in FILE is ignored. The cluster's name, the ports, etcd.tls,
owner_keys and the keys that describe one board cannot be changed this way.`,
		Example: `  agent profile apply lab.yaml
  ssh board1 sudo agent profile apply - --yes < lab.yaml`,
		Args: oneFile,
		RunE: func(cmd *cobra.Command, args []string) error { return a.applyProfile(cmd.Context(), args[0], o) },
	}
	o.add(cmd)
	return cmd
}

func (a *app) profileBackVerb() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "back",
		Short: "Roll the whole fleet back to its previous settings",
		Long: `Applies the settings that were in force before the last "agent profile apply".
Undoing the first apply returns each board to its own profile file. A second
"back" undoes the first. During a rollout of settings, the command cancels that
rollout. It does nothing after a failed change, which was already rolled back.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return a.profileBack(cmd.Context(), o) },
	}
	o.add(cmd)
	return cmd
}

// readApplied reads and checks the profile to apply, from a file or from standard input.
func (a *app) readApplied(ctx context.Context, file string) (p *profiles.Profile, text []byte, err error) {
	if file == "-" {
		// Parse refuses a text that is too long.
		text, err = io.ReadAll(io.LimitReader(contextReader{ctx, a.stdin}, 1<<20))
	} else if text, err = profiles.Read(file); errors.Is(err, fs.ErrNotExist) {
		err = usage(`"agent profile show" prints this board's settings`, "%w", err)
	}
	if err != nil {
		return nil, nil, err
	}
	if p, err = profiles.ParseSettings(file, text); err == nil {
		// The file's secret_file is not read on any board.
		a.warnOfFlaws(slices.DeleteFunc(profiles.Flaws(file, text), func(f profiles.Flaw) bool {
			return f.Key == "secret_file"
		}))
	}
	return p, text, err
}

// fleetSettings is what the boards run with.
type fleetSettings struct {
	editions control.Editions
	boards   []settings.Board // this board first
	gone     []string
	failed   bool // the boards report that the last edition has failed
	voters   int
	database int64 // bytes, on the member with most
}

func (a *app) readFleetSettings(ctx context.Context) (f fleetSettings, err error) {
	if f.editions, err = a.client().Editions(ctx); err != nil {
		return f, err
	}
	s, err := a.client().Status(ctx)
	if err != nil {
		return f, err
	}
	if s.Members == nil {
		return f, &failure{code: exitRefused, err: errors.New("no quorum of the cluster answers"),
			hint: `"agent status" says why; "agent join --profile FILE" still changes this board's settings`}
	}
	switch r := s.Rollout; {
	case r == nil:
	case r.State == rollout.Halted:
		return f, &failure{code: exitRefused, err: errors.New(r.Text), hint: r.Hint}
	case r.State == rollout.Running:
		return f, &failure{code: exitRefused, err: errors.New("another rollout is in progress: " + r.Text),
			hint: `wait for it with "agent rollout --watch", or stop it with "agent rollout cancel"`}
	default:
		f.failed = r.State == rollout.Stopped && r.Newest != nil && r.Newest.State == "failed"
	}
	f.database = s.LargestDatabase()
	for _, m := range s.Members {
		if !m.Learner {
			f.voters++
		}
	}
	reports, err := a.client().Reports(ctx)
	if err != nil {
		return f, err
	}
	f.gone = slices.Concat(reports.Gone, reports.Silent)
	old := reports.Older
	for _, r := range reports.Boards {
		if r.Settings == nil {
			old = append(old, r.Name)
		}
		f.boards = append(f.boards, settings.Board{ID: r.Board, Name: r.Name, Host: r.Host, Values: r.Settings})
	}
	if len(old) > 0 {
		return f, &failure{code: exitRefused,
			err:  fmt.Errorf("the version on %s has no rollouts", strings.Join(old, ", ")),
			hint: `upgrade it with apt first, or run "agent join --profile FILE" on each board`}
	}
	return f, nil
}

func (a *app) checkApply(o applyOptions) error {
	if o.timeout < 0 {
		return usage("give a duration such as 90s or 5m", "--timeout %v: must be above 0", o.timeout)
	}
	return a.canConfirm(o.yes || o.check)
}

func (a *app) applyProfile(ctx context.Context, file string, o applyOptions) error {
	p, text, err := a.readApplied(ctx, file)
	if err == nil {
		err = a.checkApply(o)
	}
	if err != nil {
		return err
	}
	fleet, err := a.readFleetSettings(ctx)
	if err != nil {
		return err
	}
	if err := objectTo(p, file, profiles.KeyLines(text), fleet); err != nil {
		return err
	}
	values := p.Settings().Only(settings.Rolling)
	differences := values.Differences(fleet.boards)
	desired := fleet.editions.Desired
	// An edition that changes no living board still reaches those that are off, and ends the report of a failure.
	lateToo := len(fleet.gone) == 0 && desired.Number == 0 || maps.Equal(values, settings.Values(desired.Values))
	if len(differences) == 0 && lateToo && !fleet.failed {
		return a.sayln("the boards run with these settings already")
	}
	shown := changesText(differences, fleet)
	for _, caution := range p.Cautions(fleet.boards, fleet.voters) {
		shown += caution + ".\n"
	}
	return a.rollOut(ctx, o, fleet, control.EditionOrder{Values: values}, shown)
}

// objectTo refuses values that cannot or should not be rolled out. lines has the line of each key in the file.
func objectTo(p *profiles.Profile, file string, lines map[string]int, fleet fleetSettings) error {
	objections := p.Objections(lines, fleet.boards, fleet.database)
	if len(objections) == 0 {
		return nil
	}
	f := &failure{code: exitRefused, err: errors.New("these settings cannot be rolled out"), hint: "no board was changed"}
	for _, o := range objections {
		where := quote.Text(file)
		if line, set := lines[o.Key]; set {
			where += fmt.Sprint(":", line)
		}
		f.lines = append(f.lines, fmt.Sprintf("%s: %s: %s; %s", where, o.Key, o.Why, o.Remedy))
	}
	return f
}

func (a *app) profileBack(ctx context.Context, o applyOptions) error {
	if err := a.checkApply(o); err != nil {
		return err
	}
	progress, err := a.client().Rollout(ctx)
	if err != nil {
		return err
	}
	switch e := progress.Newest; {
	case e != nil && e.State == "open":
		return a.cancelEdition(ctx, o, *e)
	case e != nil && e.State == "failed":
		// One more step back would undo a good change.
		return a.sayln(fmt.Sprintf("settings edition %d was taken back already; for earlier settings, apply their file",
			e.Number))
	}
	fleet, err := a.readFleetSettings(ctx)
	if err != nil {
		return err
	}
	if fleet.editions.Desired.Number == 0 {
		return &failure{code: exitRefused, err: errors.New("there is nothing to go back from"),
			hint: `the boards run with their profile files; "agent profile apply FILE" changes that`}
	}
	values := settings.Values(fleet.editions.Previous.Values)
	file, err := a.profileFile()
	if err != nil {
		return err
	}
	restored := settings.Values(fleet.editions.Restored)
	if restored == nil {
		restored = values // an older agent
	}
	p, err := file.Overlaid(file.Ruling(restored, nil))
	if err != nil {
		return fmt.Errorf("the settings before do not fit this board's profile file: %w", err)
	}
	before := fmt.Sprint("edition ", fleet.editions.Previous.Number)
	boards := fleet.boards
	if len(values) == 0 {
		before, boards = "each board's profile file", boards[:1] // the other files are not known here
	} else if len(restored.Differing(values)) > 0 {
		before, boards = before+" with the edits of each board's file", boards[:1]
	}
	if err := objectTo(p, before, nil, fleet); err != nil {
		return err
	}
	shown := fleet
	shown.boards = boards
	text := changesText(p.Settings().Only(settings.Rolling).Differences(boards), shown)
	return a.rollOut(ctx, o, fleet, control.EditionOrder{Values: values, Back: true}, "Back to "+before+".\n"+text)
}

// cancelEdition takes back an edition that is still rolling out.
func (a *app) cancelEdition(ctx context.Context, o applyOptions, e rollout.EditionState) error {
	text := fmt.Sprintf("Settings edition %d is still rolling out. It is cancelled, and the boards that have it go back.",
		e.Number)
	if o.check {
		return a.sayln(text + "\n" + onlyChecked)
	}
	if err := a.confirm(ctx, o.yes, text); err != nil {
		return err
	}
	if err := a.resume(ctx, true, "it had ended already"); err != nil || o.noWait {
		return err
	}
	_, err := a.awaitSettings(ctx, o, e.ID)
	return err
}

// changesText shows what will change, and what the owner should know of it.
func changesText(differences []settings.Difference, fleet fleetSettings) string {
	var b strings.Builder
	t := output.NewTable(&b)
	fmt.Fprintln(t, "KEY\tNOW\tNEW")
	var notes []string
	for _, d := range differences {
		fmt.Fprintf(t, "%s\t%s\t%s\n", d.Key, d.Before(len(fleet.boards)), d.To)
		if why := settings.Unproven(d.Key); why != "" {
			notes = append(notes, "The health check cannot prove "+d.Key+": "+why+".")
		}
	}
	t.Flush()
	if len(differences) == 0 {
		b.Reset()
		notes = append(notes, "No value changes on the boards that are on.")
	} else if fleet.voters == 1 {
		notes = append(notes, "There is one voter, so the cluster stops while that board restarts.")
	}
	if len(fleet.gone) > 0 {
		notes = append(notes, "Boards that are off catch up later: "+strings.Join(fleet.gone, ", ")+".")
	}
	return b.String() + strings.Join(append(notes, ""), "\n")
}

// batchNote tells the owner of a fleet with so many standbys that not all go one at a time; else it is "".
func batchNote(standbys int) string {
	if standbys < rollout.BatchesFrom {
		return ""
	}
	return "\nOnce the voters have passed, the standbys follow in growing batches."
}

// rollOut shows text, asks, orders the edition and follows it.
func (a *app) rollOut(ctx context.Context, o applyOptions, fleet fleetSettings, order control.EditionOrder,
	text string) error {
	if o.check {
		return a.sayln(printableLines(text + onlyChecked))
	}
	text += "The boards restart one at a time, and go back if one fails." + batchNote(len(fleet.boards)-fleet.voters)
	if err := a.confirm(ctx, o.yes, text); err != nil {
		return err
	}
	order.After = fleet.editions.Newest
	id, err := a.client().Apply(ctx, order)
	if err != nil {
		return refusedRollout(err)
	}
	if o.noWait {
		return a.sayln(`the order was taken; "agent rollout" shows its progress`)
	}
	p, err := a.awaitSettings(ctx, o, id)
	switch {
	case err != nil:
		return err
	case p.Newest.ID != id:
		return &failure{code: exitFailed, err: errors.New("other settings were ordered at the same time, and won"),
			hint: `"agent profile show" prints them`}
	case p.Newest.State == "failed" && p.State == rollout.Stopped:
		return &failure{code: exitFailed, err: errors.New(p.Text), hint: "all boards are back at the settings before; " + p.Hint}
	case p.Newest.State == "failed":
		return &failure{code: exitFailed, err: errors.New("the change was cancelled"),
			hint: "all boards are back at the settings before"}
	}
	text = fmt.Sprintf("the boards run settings edition %d", p.Newest.Number)
	late := fleet.gone // this board may have restarted since, and forgotten them
	for _, b := range p.Boards {
		late = slices.DeleteFunc(late, func(name string) bool { return name == b.Name })
		if b.Step == "off" || b.Step == string(rollout.StepAside) {
			late = append(late, b.Name)
		}
	}
	if len(late) > 0 {
		text += "; still to catch up: " + strings.Join(late, ", ")
	}
	return a.sayln(printableLines(text))
}

// verdictSpreads bounds the wait until all boards know that an edition is done. The next order is refused before that.
const verdictSpreads = 5 * time.Second

// awaitSettings follows an edition until it has a verdict and no board changes any more.
func (a *app) awaitSettings(ctx context.Context, o applyOptions, id string) (control.Rollout, error) {
	ctx, stop := untilSignal(ctx)
	defer stop()
	waiting := ctx
	if o.timeout > 0 {
		var cancel context.CancelFunc
		waiting, cancel = context.WithTimeout(ctx, o.timeout)
		defer cancel()
	}
	var begun bool // the agent's next pass shows the edition
	rolled := time.Now()
	ended := func(p control.Rollout) bool {
		if begun = begun || p.Newest != nil && (p.Newest.ID == id || p.Newest.State == "open"); !begun || p.Newest == nil {
			return false
		}
		if p.Newest.ID != id {
			return true // another board's order has won
		}
		if p.Newest.State == "open" || p.RollsSettings() {
			rolled = time.Now()
		}
		lags := (p.Newest.State == "failed" || time.Since(rolled) < verdictSpreads) &&
			slices.ContainsFunc(p.Boards, func(b rollout.BoardProgress) bool { return b.Step == "uninformed" })
		return p.State == rollout.Halted || p.Newest.State != "open" && !p.RollsSettings() && !lags
	}
	const goesOn = `the rollout goes on; "agent rollout" shows it, and "agent rollout cancel" takes it back`
	switch p := a.followRollout(waiting, ended); {
	case ctx.Err() != nil:
		return p, &failure{code: exitFailed, err: errors.New("interrupted"), hint: goesOn}
	case waiting.Err() != nil:
		return p, &failure{code: exitTimeout, err: fmt.Errorf("after %v: %s", o.timeout, p.Text), hint: goesOn}
	case p.State == rollout.Halted:
		return p, &failure{code: exitFailed, err: errors.New(p.Text), hint: p.Hint}
	default:
		return p, nil
	}
}
