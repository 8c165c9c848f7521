package backup

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/estimate"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (g *Group) recoverCommand() *cobra.Command {
	var o cli.OperationOptions
	var how control.Recovery
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Rebuild a cluster that has permanently lost its quorum",
		Long: `A cluster works only while a majority of its voters have their data. If too many
voters are permanently lost, this command creates a new cluster from the
surviving data. All keys, leases and users in that data are kept. Writes that
reached only the lost boards are lost.

You can send the command to any board. The recovery starts from the newest data
that the fleet knows of, which is a voter's data or a snapshot on any board. The
other boards join the new cluster automatically, and some become voters. Their
old data is moved to the archive.

The command is refused (exit code 5) if the cluster has a quorum or can still
regain it. It is also refused while a board that may have newer data is offline.
Switch that board on, or name it with --gone if it will never come back. If it
is known to have a newer snapshot, you must also name older data with --from.

If all SD cards are lost, prepare new ones with "agent card", and use --from FILE
to create the cluster from a snapshot. That restores keys, leases, users, roles,
revoked certificates and the fleet's settings. A laptop adds the revocations that
it has seen since. The new revision is higher than the old one. If the boards
already have a cluster that has accepted writes, you must add --replace.

--from FOLDER uses this fleet's newest intact snapshot in or below that folder,
such as the USB stick of backup.to. It then loads the newest intact dump of
PostgreSQL from there, unless the boards still have that database.`,
		Example: `  agent recover                       recover from the newest surviving data
  agent recover --check               only check whether that is possible
  agent recover --gone board4 --yes   board4 will never come back
  agent recover --from board2         use its data, even if it is not the newest
  agent recover --from 0007-1234      use a snapshot from "agent snapshot list"
  agent recover --from /mnt/lab.db    use a snapshot file, if all cards are lost
  agent recover --from /mnt/backup    use the newest backups on a USB stick
  agent recover --cancel              cancel, because the old boards came back`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case how.Cancel && (how.Check || how.From != "" || len(how.Gone) > 0 || how.Replace ||
				how.OtherFleet):
				return exit.Usage("use --cancel by itself",
					"--cancel cannot be used together with other recovery flags")
			case how.Cancel:
				return g.cancelRecovery(cmd.Context())
			case how.From == "" && (how.Replace || how.OtherFleet):
				return exit.Usage("specify the snapshot with --from", "--replace and --other-fleet need a snapshot")
			case how.Check:
				return g.recoverable(cmd.Context(), how)
			}
			if err := g.CheckOperation(o); err != nil {
				return err
			}
			return g.recover(cmd.Context(), o, how)
		},
	}
	f := cmd.Flags()
	o.Add(f)
	f.StringArrayVar(&how.Gone, "gone", nil, "name or ID of a `BOARD` that is permanently lost (can be repeated)")
	f.StringVar(&how.From, "from", "",
		"recover from `BOARD|SNAPSHOT`: a board's data, a stored snapshot, a snapshot file or a folder of them")
	f.BoolVar(&how.Replace, "replace", false, "let the snapshot replace a working cluster that has accepted writes "+
		"(its data is moved to the archive)")
	f.BoolVar(&how.OtherFleet, "other-fleet", false,
		"accept a snapshot from a fleet with a different name or a newer secret")
	f.BoolVar(&how.Check, "check", false, "only check whether a recovery is possible")
	f.BoolVar(&how.Cancel, "cancel", false, "cancel the recovery, if the old data has not been archived yet")
	return cmd
}

func (g *Group) cancelRecovery(ctx context.Context) error {
	if _, err := g.Client().Call(ctx, control.Recover, control.Recovery{Cancel: true}); err != nil {
		return cli.NotAccepted(err)
	}
	fmt.Fprintln(g.Stdout, "Cancelled the recovery, so "+g.Reader().Board()+" keeps its old data.")
	fmt.Fprintf(g.Stdout, "If the recovery was replacing an empty cluster, that cluster may still refuse writes. In "+
		"that case, %s shows how to allow them.\n", g.Reader().Quoted("agent status"))
	return nil
}

// checkRecovery asks who would recover the cluster. A laptop may also reach boards that the asked one takes for gone.
func (g *Group) checkRecovery(ctx context.Context, how control.Recovery) (control.RecoverySource, error) {
	if fleet := g.Laptop.Fleet; fleet != nil {
		if err := fleet.NoQuorumElsewhere(ctx); err != nil {
			return control.RecoverySource{}, err
		}
	}
	how.Check = true
	return g.Client().Call(ctx, control.Recover, how)
}

func (g *Group) recoverable(ctx context.Context, how control.Recovery) error {
	ctx, stop := cli.UntilSignal(ctx)
	defer stop()
	found, err := g.findBackups(ctx, how)
	if err != nil {
		return err
	}
	defer found.close()
	return g.withSnapshot(ctx, found.source, func(name string) error {
		how.From = name
		_, plan, err := g.planRecovery(ctx, how, found.source)
		if err != nil {
			return err
		}
		fmt.Fprintf(g.Stdout, "The cluster can be recovered. To start, run the same command without --check.\n%s\n",
			plan+g.backupsText(found))
		return nil
	})
}

// planRecovery checks a recovery and describes it. shown is its source as the owner knows it.
func (g *Group) planRecovery(ctx context.Context, how control.Recovery, shown string) (
	source control.RecoverySource, plan string, err error) {
	if cli.IsFile(shown) {
		if plan, err = g.prepareUpload(ctx, how.From); err != nil {
			return source, "", err
		}
	}
	if source, err = g.checkRecovery(ctx, how); err != nil {
		return source, "", err
	}
	r := g.Reader().Hearing(source.Name)
	worded := output.Escaped(source)
	for i, lack := range worded.Lacks {
		if len(source.LackDetails) == len(source.Lacks) {
			lack = r.Problem(source.LackDetails[i])
		}
		worded.Lacks[i] = r.Reported(lack)
	}
	return source, plan + recoveryPlanText(worded, how, shown), nil
}

func (g *Group) recover(ctx context.Context, o cli.OperationOptions, how control.Recovery) error {
	searching, stop := cli.UntilSignal(ctx)
	found, err := g.findBackups(searching, how)
	stop()
	if err != nil {
		return err
	}
	defer found.close()
	how.From = found.source
	found.unconfirmed, found.yes = true, o.Yes
	confirm := func(plan string) error {
		found.unconfirmed = false
		return g.Confirm(ctx, o.Yes, plan+g.backupsText(found))
	}
	if err := g.recoverEtcd(ctx, o, how, confirm); err != nil {
		return found.orOnlyRows(err)
	}
	// Until the rows are back too, a repeated command only follows this recovery, and then continues with the load.
	if err := g.restoreRows(ctx, found, how.Gone); err != nil {
		return err
	}
	g.Laptop.Fleet.Forget(lastRecovery)
	return nil
}

// recoverEtcd does not call confirm if it only follows an earlier run.
func (g *Group) recoverEtcd(ctx context.Context, o cli.OperationOptions, how control.Recovery, confirm func(plan string) error) error {
	client, shown, given := g.Client(), how.From, false
	digest, piped := g.recoveryDigest(how)
	if over, err := g.followEarlierRecovery(ctx, o, digest, piped, how.Replace); over {
		return err
	}
	if cli.IsFile(how.From) {
		importing, stop := cli.UntilSignal(ctx)
		s, release, err := g.holdFile(importing, how.From, client.HoldForRecovery)
		defer release()
		stop()
		if err != nil {
			return err
		}
		how.From = s.Name
		defer func() {
			// Once the request is sent, the board may need its copy after this command has ended.
			if !given {
				removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), g.Laptop.Fleet.Allow(5*time.Second))
				defer cancel()
				_ = client.Send(removing, control.DiscardUpload, s.Name) // "agent snapshot list" shows what is left
			}
		}()
	}
	before, err := client.StatusForChange(ctx)
	if err != nil {
		return err
	}
	// Check first, so that the owner is not asked to confirm a recovery that would be refused.
	source, plan, err := g.planRecovery(ctx, how, shown)
	if err != nil {
		return err
	}
	if over, err := g.followEarlierRecovery(ctx, o, digest, piped, how.Replace); over { // an upload takes time
		return err
	}
	if err := confirm(plan + "\n" + estimate.Recovery(source)); err != nil {
		return err
	}
	progress := recoveryProgress{before: before, source: source.Name, here: source.Snapshot != nil}
	err = g.Perform(ctx, o, before, cli.Operation{
		Send: func(ctx context.Context) error {
			g.Laptop.Fleet.Remember(lastRecovery, sentRecovery(digest, before))
			_, err := client.Call(ctx, control.Recover, how)
			given = !errors.Is(err, control.ErrRefused)
			return err
		},
		Done:     progress.over,
		Progress: func(s control.Status) string { return g.Reader().Reported(recoveryProgressText(s)) },
		Verify: func() error {
			if progress.overtaken {
				given = false
				return exit.Fail("this snapshot was not used, because a separate recovery on another board created "+
					"the new cluster",
					"find out who started that recovery before you run this command again")
			}
			if !progress.calledOff {
				return nil
			}
			given = false
			if _, err := g.checkRecovery(ctx, how); err != nil {
				g.Note("the recovery was cancelled before it created a new cluster, and cannot be started again now")
				return err
			}
			return recoveryCancelled()
		},
		Success: recovered, Incomplete: notRecovered,
		TimeoutHint: problem.Hint("[there] the recovery continues on {BOARD}. Until the old data is archived, you can "+
			`cancel it with "agent recover --cancel" on {BOARD}`, source.Name).At(source.Name)})
	if err != nil && !given {
		g.Laptop.Fleet.Forget(lastRecovery)
	}
	return err
}

const (
	recovered    = "The new cluster is running. Any other board that is online joins it automatically"
	notRecovered = "the new cluster is not running yet"
)

func recoveryCancelled() error {
	return exit.Fail("the recovery was cancelled before it created a new cluster",
		problem.Hint(`run "agent events" to see why`))
}

// recoveryProgressText leaves out that there is no quorum, because that would read as if the recovery had failed.
func recoveryProgressText(s control.Status) string {
	if output.Placed(s) {
		return output.BoardProgress(s)
	}
	// A laptop asks another new board while the one that recovers is restarting with the snapshot's settings.
	if state := bootstrap.Row(s.Board.State); state == bootstrap.FoundNever || state == bootstrap.PlanKnowsMeNot {
		return "Recovering the cluster: waiting for the new cluster to start"
	}
	return "Recovering the cluster: " + s.Board.Why
}

// recoveryProgress follows a requested recovery through this board's status.
type recoveryProgress struct {
	before    control.Status
	source    string // the name of the board that performs the recovery
	here      bool   // this board makes the new cluster from a snapshot
	begun     bool
	calledOff bool // it has stopped without a new cluster, for example because a client wrote to the present one
	overtaken bool // another board has made the new cluster
}

// madeElsewhere reports whether the cluster's founder has neither the name nor the address of the board.
func madeElsewhere(c control.Cluster, b control.Board) bool {
	if c.InitialCluster == nil || b.Address == nil {
		return false
	}
	name, peer, _ := strings.Cut(*c.InitialCluster, "=")
	at, err := url.Parse(peer)
	return err == nil && name != b.Name && at.Hostname() != *b.Address
}

// over reports whether the new cluster works, or the recovery was cancelled.
func (p *recoveryProgress) over(s control.Status) bool {
	was, is := p.before.Cluster, s.Cluster
	// Other boards may create a cluster meanwhile. That has generation 1, so it is not the result of this recovery.
	made := is.Generation != nil && *is.Generation > 1 && (was.Generation == nil || *is.Generation > *was.Generation)
	if !made && !p.here && p.abandoned(s) {
		p.calledOff = true
		return true
	}
	if made || !p.here {
		p.overtaken = p.here && madeElsewhere(is, p.before.Board)
		return is.ID != nil && (was.ID == nil || *is.ID != *was.ID) && is.Quorum != nil && *is.Quorum
	}
	if s.Board.ID != p.before.Board.ID { // a laptop asks another board meanwhile
		return false
	}
	busy := s.Board.State == string(bootstrap.Recover) || s.Board.State == string(bootstrap.Resume)
	p.calledOff = p.begun && !busy && s.Board.AgentSince.Equal(p.before.Board.AgentSince)
	p.begun = p.begun || busy
	return p.calledOff
}

// abandoned reports whether a recovery from a board's data has begun, and that board has since returned to the old
// cluster without leaving the recovery to another board.
func (p *recoveryProgress) abandoned(s control.Status) bool {
	old := p.before.Cluster.ID
	if old == nil || s.Board.ID != p.before.Board.ID { // another board may have older gossip
		return false
	}
	returned, continues := false, false
	for _, b := range s.Boards {
		if !b.Alive || b.State == nil {
			continue
		}
		switch state := bootstrap.Row(*b.State); {
		case state == bootstrap.Recover || state == bootstrap.Resume:
			p.begun, continues = p.begun || b.Name == p.source, true
		case b.ClusterID != nil && *b.ClusterID != *old:
			continues = true
		case b.ClusterID != nil && b.Name == p.source:
			returned = state == bootstrap.LostQuorum || s.Cluster.Quorum != nil && *s.Cluster.Quorum
		}
	}
	return p.begun && returned && !continues
}
