package main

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
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (a *app) recoverVerb() *cobra.Command {
	var o orderOptions
	var how control.Recovery
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Rebuild a cluster that lost its quorum, from surviving data or a snapshot",
		Long: `A cluster works only while more than half of its voters have their data. If too
many of them are lost for good, this command creates a new cluster from the
surviving data. Run it on any board: the board with the newest data does the
recovery. All keys, leases and users in that data are kept. Writes that only the
lost boards had are gone.

The other boards join the new cluster by themselves, and some become voters. The
old data goes to the archive. Refused (exit code 5) while the cluster has a
quorum or can still regain one, and while a board that may have newer data is
off. Switch that board on, or name it with --gone if it never comes back.

After the loss of all cards, --from FILE makes the cluster from a snapshot:
keys, leases, users, roles, access control and revoked certificates come back,
and the revision starts above the old one. That works on any board, before the
boards have founded a cluster or after. If that cluster has accepted writes, the
recovery is refused unless you add --replace.`,
		Example: `  agent recover --check                is a recovery possible?
  agent recover                        asks first
  agent recover --gone board4 --yes    board4 is broken
  agent recover --from board2          from its data, even if another board has newer data
  agent recover --from 0007-1234       no board has data any more: from a snapshot ("agent snapshot list")
  agent recover --from /mnt/lab.db     all cards were lost: from a file ("agent snapshot save FILE")
  agent recover --cancel               the old boards came back after all`,
		GroupID: groupBackup,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			switch {
			case how.Cancel && (how.Check || how.From != "" || len(how.Gone) > 0 || how.Replace ||
				how.OtherFleet):
				return exit.Usage("give --cancel alone", "--cancel calls off an order and takes no other")
			case how.Cancel:
				return a.cancelRecovery(cmd.Context())
			case how.From == "" && (how.Replace || how.OtherFleet):
				return exit.Usage("name the snapshot with --from", "--replace and --other-fleet need a snapshot")
			case how.Check:
				ctx, stop := untilSignal(cmd.Context())
				defer stop()
				shown := how.From
				return a.given(ctx, how.From, func(name string) error {
					how.From = name
					return a.recoverable(ctx, how, shown)
				})
			}
			if err := a.checkOrder(o); err != nil {
				return err
			}
			return a.recover(cmd.Context(), o, how)
		},
	}
	f := cmd.Flags()
	o.add(f)
	f.StringArrayVar(&how.Gone, "gone", nil, "a `BOARD` that is lost for good, by name or ID; may be repeated")
	f.StringVar(&how.From, "from", "",
		"recover from `BOARD|SNAPSHOT`: a board's data, or a snapshot of this board, or a file")
	f.BoolVar(&how.Replace, "replace", false, "let the snapshot replace a cluster that works and has taken writes; "+
		"its data goes to the archives")
	f.BoolVar(&how.OtherFleet, "other-fleet", false, "accept a snapshot of a fleet with another name")
	f.BoolVar(&how.Check, "check", false, "only check whether a recovery is possible")
	f.BoolVar(&how.Cancel, "cancel", false, "cancel the recovery, as long as the old data is not archived")
	return cmd
}

func (a *app) cancelRecovery(ctx context.Context) error {
	if _, err := a.client().Recover(ctx, control.Recovery{Cancel: true}); err != nil {
		return notTaken(err)
	}
	fmt.Fprintln(a.stdout, "the order was called off; "+a.reader().Board()+" goes on with its old data")
	return nil
}

// checkRecovery asks who would recover the cluster. A laptop may also reach boards that the asked one takes for gone.
func (a *app) checkRecovery(ctx context.Context, how control.Recovery) (control.Heir, error) {
	if fleet := a.laptop.fleet; fleet != nil {
		if err := fleet.NoQuorumApart(ctx); err != nil {
			return control.Heir{}, err
		}
	}
	how.Check = true
	return a.client().Recover(ctx, how)
}

func (a *app) recoverable(ctx context.Context, how control.Recovery, shown string) error {
	heir, err := a.checkRecovery(ctx, how)
	if err != nil {
		return err
	}
	fmt.Fprintf(a.stdout, "the cluster can be recovered: the same command without --check does it\n%s\n",
		heirText(heard(a.reader().Hearing(heir.Name), heir), how, shown))
	return nil
}

func (a *app) recover(ctx context.Context, o orderOptions, how control.Recovery) error {
	client, shown, given := a.client(), how.From, false
	digest, piped := a.recoveryDigest(how)
	if over, err := a.repeatedRecovery(ctx, o, digest, piped, how.Replace); over {
		return err
	}
	if isFile(how.From) {
		importing, stop := untilSignal(ctx)
		s, release, err := a.holdFile(importing, how.From, client.HoldForRecovery)
		defer release()
		stop()
		if err != nil {
			return err
		}
		how.From = s.Name
		defer func() {
			// Once the order is given, the board may need its copy after this command has ended.
			if !given {
				removing, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
				defer cancel()
				_ = client.DiscardUpload(removing, s.Name) // "agent snapshot list" shows what is left
			}
		}()
	}
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	// Check first, so that the owner is not asked to confirm an order that would be refused.
	heir, err := a.checkRecovery(ctx, how)
	if err != nil {
		return err
	}
	if over, err := a.repeatedRecovery(ctx, o, digest, piped, how.Replace); over { // an upload takes time
		return err
	}
	if err := a.confirm(ctx, o.yes, heirText(heard(a.reader().Hearing(heir.Name), heir), how, shown)); err != nil {
		return err
	}
	progress := recoveryProgress{before: before, here: heir.Snapshot != nil}
	err = a.order(ctx, o, before, ordered{
		give: func(ctx context.Context) error {
			a.laptop.fleet.Remember(lastRecovery, sentRecovery(digest, before))
			_, err := client.Recover(ctx, how)
			given = !errors.Is(err, control.ErrRefused)
			return err
		},
		done: progress.over,
		spoilt: func() error {
			if progress.overtaken {
				given = false
				return exit.Fail("another board made the new cluster by another order, so this snapshot was not used",
					"find out who gave that order before you repeat this one")
			}
			if !progress.calledOff {
				return nil
			}
			given = false
			if _, err := a.checkRecovery(ctx, how); err != nil {
				return err
			}
			return exit.Fail("the order was called off", problem.Hint(`"agent events" says why`))
		},
		did: recovered, not: notRecovered,
		late: problem.Hint(`[there] {BOARD} goes on with it; "agent recover --cancel" on {BOARD} calls it off while the old `+
			"data is in place", heir.Name).At(heir.Name)})
	if err == nil || !given {
		a.laptop.fleet.Forget(lastRecovery)
	}
	return err
}

const (
	recovered    = "the new cluster works; the other boards follow by themselves"
	notRecovered = "the new cluster does not work yet"
)

// recoveryProgress follows an order to recover by this board's status.
type recoveryProgress struct {
	before    control.Status
	here      bool // this board makes the new cluster from a snapshot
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

// over reports whether the new cluster works, or the order was called off.
func (p *recoveryProgress) over(s control.Status) bool {
	was, is := p.before.Cluster, s.Cluster
	// Other boards may found a cluster meanwhile. That has generation 1, and is not the one that was ordered.
	made := is.Generation != nil && *is.Generation > 1 && (was.Generation == nil || *is.Generation > *was.Generation)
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

// heirText tells the owner what the order does, and what is lost by it. shown is the snapshot as the owner named it.
func heirText(heir control.Heir, how control.Recovery, shown string) string {
	heir, how = printable(heir), printable(how)
	from, lost := "its data", "Writes that only other boards have are lost"
	switch {
	case heir.Snapshot != nil:
		return snapshotHeirText(heir, how, shown)
	case how.From != "" && heir.Entry == "":
		from, lost = "snapshot "+how.From, "Writes made after that snapshot are lost"
	case len(heir.Others) > 0:
		from = fmt.Sprintf("its data, whose last entry is %s; %s as well", heir.Entry, have(heir.Others))
	}
	return fmt.Sprintf("%s will make a new cluster from %s.\n%s says: %s\n%s%s.", heir.Name, from, heir.Name,
		sentence(heir.Why), lost, goneText(how))
}

func goneText(how control.Recovery) string {
	if len(how.Gone) == 0 {
		return ""
	}
	return fmt.Sprintf(". If %s comes back, the old data there is archived. But a sole voter, or most old voters "+
		"together, would serve the old cluster again: keep those off", strings.Join(how.Gone, " or "))
}

// snapshotHeirText is heirText for a snapshot: what comes back, what does not, and what gives way.
func snapshotHeirText(heir control.Heir, how control.Recovery, shown string) string {
	back := "Keys, leases, users, roles and access control come back"
	if heir.Snapshot.AccessOff {
		back = "Keys, leases, users and roles come back"
	}
	if o := heir.Snapshot.Origin; o != nil && o.Revoked > 0 {
		back += ", and so does the list of " + output.Count(o.Revoked, "revoked certificate")
	}
	source := "snapshot " + quote.Text(shown)
	if shown == standardStream {
		source = "the snapshot on " + inputName
	}
	lines := []string{fmt.Sprintf("%s will make a new cluster from %s, of revision %d.", heir.Name,
		source, heir.Snapshot.Revision), back + "."}
	for _, lack := range heir.Lacks {
		lines = append(lines, "Warning: "+quote.Text(lack)+".")
	}
	switch {
	case heir.Replaces == "":
		lines = append(lines, "No board that is on has data. If a board that is off has newer data, switch that "+
			"on instead.")
	case heir.Empty && !how.Replace:
		lines = append(lines, fmt.Sprintf("The present cluster %s has never held a key. It stops taking writes, "+
			"and its data goes to the archives.", heir.Replaces))
	default:
		lines = append(lines, fmt.Sprintf("The present cluster %s is replaced, with all that was written to it. "+
			"Its data goes to the archive of each voter, and is reported as lost writes until you salvage or "+
			"dismiss it.", heir.Replaces))
	}
	return strings.Join(append(lines, "Writes made after that snapshot are lost"+goneText(how)+"."), "\n")
}

func have(boards []string) string {
	if len(boards) == 1 {
		return boards[0] + " has data"
	}
	return strings.Join(boards, " and ") + " have data"
}
