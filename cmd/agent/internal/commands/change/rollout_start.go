package change

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/rollouts/fleetwide"
	"muster/internal/debfile"
	"muster/internal/problem"
	"muster/internal/regular"
	"muster/internal/rollout"
	"muster/internal/signed"
)

func (g *Group) rolloutStartCommand() *cobra.Command {
	var o applyOptions
	cmd := &cobra.Command{
		Use:   "start FILE",
		Short: "Start an upgrade or a reboot that was signed earlier",
		Long: `Checks the file from "agent rollout sign" against all online boards, asks for
confirmation, and starts the rollout. The boards fetch the packages from each
other, and upgrade or reboot one at a time. In a large fleet, most standbys
upgrade or reboot in batches. Offline boards catch up when they return.

The command returns when all online boards are done. The exit code is 1 if the
rollout fails or halts, or a board cannot take part. It is 5 if the file was
refused and nothing has changed. If you run the command on a board, it ends when
that board reboots, but the rollout continues.`,
		Example: "  agent rollout start 1.4.rollout",
		Args:    oneFile,
		RunE:    func(cmd *cobra.Command, args []string) error { return g.startRollout(cmd.Context(), args[0], o) },
	}
	o.add(cmd)
	o.addNoWait(cmd)
	return cmd
}

func (g *Group) startRollout(ctx context.Context, file string, o applyOptions) error {
	f, err := g.openRolloutFile(ctx, file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := g.checkApply(o); err != nil {
		return err
	}
	copyAgain := problem.SignedDamaged.Remedy()
	bundle, err := signed.ReadBundle(f)
	if err != nil {
		return exit.New(exit.Refused, err, copyAgain)
	}
	view, err := fleetwide.ReadView(ctx, g.Client())
	if err != nil {
		return err
	}
	for _, kind := range []rollout.Kind{rollout.Package, rollout.Reboot} {
		if running, found := view.Running(kind); found && running.ID == bundle.ID() && !o.check && !o.noWait {
			return g.followRunning(ctx, o, running, view.Reports)
		}
	}
	key, err := g.Client().Call(ctx, control.CheckSigned, bundle.Envelope)
	if err != nil {
		return refusedRollout(err)
	}
	request, err := bundle.Unverified() // the agent has just verified it
	if err == nil {
		err = bundle.Packages(request, fleetwide.CheckPackage)
	}
	if err != nil {
		return exit.New(exit.Refused, err, copyAgain)
	}
	reports := view.Reports
	boards, err := fleetwide.Admit(request, key, reports)
	if err != nil {
		return err
	}
	text := startText(request, boards, reports, g.Laptop.Fleet == nil)
	if o.check {
		return g.Println(output.Printable(text + "\n" + onlyChecked))
	}
	if err := g.Confirm(ctx, o.yes, text); err != nil {
		return err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	if err := g.Client().StartSigned(ctx, io.NewSectionReader(f, 0, size)); err != nil {
		return refusedRollout(err)
	}
	if o.noWait {
		return g.Println("The rollout has started. Run " + g.Reader().Quoted("agent rollout") + " to see its progress.")
	}
	return g.awaitSignedRollout(ctx, o, request, bundle.ID(), reports)
}

// openRolloutFile opens a rollout file so that it can be read twice: to check it, and to send it.
func (g *Group) openRolloutFile(ctx context.Context, file string) (*os.File, error) {
	if file == cli.StandardStream {
		f, err := g.CopyInput(ctx, exit.Refused)
		if err == nil {
			_ = os.Remove(f.Name()) // at once, because the rollout may reboot this board
		}
		return f, err
	}
	f, err := regular.Open(file)
	if err != nil {
		return nil, exit.Usage(`name the file that "agent rollout sign" wrote`, "%w", err)
	}
	return f, nil
}

// startText says what the signed request will do. boards are in the order of their reports.
func startText(request signed.Request, boards []signed.Candidate, reports control.Reports, onBoard bool) string {
	var changing []control.Report
	var idle, from []string
	action := "upgrade"
	for i, b := range boards {
		if request.DutyOf(b.Board) == (signed.Duty{}) {
			idle = append(idle, b.Name)
			continue
		}
		changing, from = append(changing, reports.Boards[i]), append(from, b.Version)
		if direction, _ := debfile.Compare(request.Version, b.Version); direction < 0 {
			action = "downgrade"
		}
	}
	slices.Sort(from)
	count, estimate := output.Count(len(changing), "board"), rolloutEstimate(request.Kind, changing)
	var lines []string
	switch {
	case len(changing) == 0:
		lines = append(lines, "This will start "+rolloutSummary(request)+", which no online board needs.")
	case request.Kind == rollout.Reboot:
		lines = append(lines, fmt.Sprintf("This will reboot %s, one at a time (%s).", count, estimate))
		if text := output.RebootAllText(reports.PostgreSQL); text != "" {
			lines = append(lines, text)
		}
		if onBoard {
			lines = append(lines, "This board's reboot ends the command, but the rollout continues.")
		}
	default:
		lines = append(lines, fmt.Sprintf("This will %s %s from %s to %s, one at a time (%s).", action, count,
			strings.Join(slices.Compact(from), " and "), request.Version, estimate),
			"If a board fails its health check, it is rolled back and the "+action+" stops.")
	}
	if len(idle) > 0 {
		lines = append(lines, "These boards already run this version or a newer one: "+strings.Join(idle, ", ")+".")
	}
	if len(reports.Gone) > 0 {
		lines = append(lines, catchUpNote(reports.Gone))
	}
	voters := slices.DeleteFunc(slices.Clone(reports.Boards), func(r control.Report) bool { return r.Role != "voter" })
	if len(voters)+len(reports.GoneVoters) == 1 {
		lines = append(lines, "There is only one voter, so the cluster stops while its etcd restarts.")
	}
	return strings.Join(lines, "\n") + batchNote(len(reports.Boards)-len(voters))
}

func catchUpNote(offline []string) string {
	return "Offline boards will catch up when they return: " + strings.Join(offline, ", ") + "."
}

// followRunning reports the result of the rollout that an earlier command has started as this command's own.
func (g *Group) followRunning(ctx context.Context, o applyOptions, r control.SignedRollout, before control.Reports) error {
	request := signed.Request{Kind: r.Kind, Serial: r.Serial, Version: r.Version}
	g.noteFollowing(rollout.Change{Kind: r.Kind, To: r.Version})
	return g.awaitSignedRollout(ctx, o, request, r.ID, before)
}

func (g *Group) noteFollowing(c rollout.Change) {
	g.Note(output.Printable("the rollout of " + c.String() + " is already in progress, so a second one is not started"))
}

// awaitSignedRollout follows the rollout until the living boards have carried out the signed request, or no more of
// them will.
func (g *Group) awaitSignedRollout(ctx context.Context, o applyOptions, request signed.Request, id string,
	before control.Reports) error {
	var last fleetwide.Outcome
	p, err := g.awaitRollout(ctx, o.timeout, "stops it", last.Watch(g.Client(), request, id, before))
	if err := cmp.Or(err, last.Err(p)); err != nil {
		return err
	}
	text := "The rollout of version " + request.Version + " has finished on all online boards."
	if request.Kind == rollout.Reboot {
		text = "All online boards have rebooted."
	}
	if len(last.Gone) > 0 {
		text += " " + catchUpNote(last.Gone)
	}
	return g.Println(output.Printable(text))
}
