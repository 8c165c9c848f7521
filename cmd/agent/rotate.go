package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
)

func (a *app) rotateVerb() *cobra.Command {
	var o orderOptions
	var finish, stop bool
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the fleet's secret without downtime",
		Long: `Creates a new secret and sends it to all boards. Run the command on any board.
Each etcd restarts once, one after the other, and no data changes. Then all
boards use the new secret, and still accept the old one: applications keep
working with the certificates that they have.

Once every application has new certificates, --finish retires the old secret.
Each etcd restarts once more, and refuses certificates that were made with the
old secret; the command lists them before it asks, and "agent doctor" names
those that are yet to be issued again. A board that was off meanwhile gets the
new secret by itself when it is back, because it has the old one. An attacker
who has the old secret and reaches the network can do the same, so a rotation
does not lock an attacker out.

Refused (exit code 5) while the board of an etcd member is off, or runs a
version that cannot rotate. --stop cancels the rotation as long as no board
accepts the new secret. After that the rotation can only be completed; the
cluster keeps working in the meantime.`,
		Example: `  agent rotate                asks first
  agent rotate --finish       when the applications have new certificates
  agent rotate --stop         the rotation waits for a board that will not return`,
		GroupID: groupSecrets,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if finish && stop {
				return exit.Usage("give one of them", "--finish and --stop exclude each other")
			}
			if err := a.checkOrder(o); err != nil {
				return err
			}
			return a.rotate(cmd.Context(), o, finish, stop)
		},
	}
	f := cmd.Flags()
	o.add(f)
	f.BoolVar(&finish, "finish", false, "retire the old secret")
	f.BoolVar(&stop, "stop", false, "cancel the rotation before any board accepts the new secret")
	return cmd
}

func (a *app) rotate(ctx context.Context, o orderOptions, finish, stop bool) error {
	client := a.client()
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	var what ordered
	text, phase := fleetText(before), control.SecretSettled
	switch {
	case finish:
		text += " will give up the former secret. Programs whose certificates were made with it are shut out."
		if before.Fleet != nil && before.Fleet.Secret.Next != "" { // else the order is refused
			issued, err := client.Certificates(ctx)
			if err != nil {
				return err
			}
			text += formerCertificates(before.Fleet.Secret, issued, a.now())
		}
		what = ordered{give: client.FinishRotate, did: "the former secret is given up",
			not: "not all boards have given it up"}
	case stop:
		text += " will keep the present secret."
		what = ordered{give: client.StopRotate, did: "the next secret was called off",
			not: "not all boards have heard of it"}
	default:
		text += " will get another secret. etcd restarts once on each board, one at a time; the former " +
			"secret works until \"agent rotate --finish\"."
		what = ordered{give: client.Rotate,
			did: "all boards use the new secret; once the applications have new certificates, " +
				"\"agent rotate --finish\" gives up the former one", not: "not all boards use the new secret"}
		phase = control.SecretNext
	}
	what.late = `the boards go on with it by themselves; "agent status" shows what they wait for`
	what.done = func(s control.Status) bool {
		return s.Fleet != nil && s.Fleet.Secret.Phase == phase && len(s.Fleet.Secret.WaitsFor) == 0
	}
	return a.confirmAndOrder(ctx, o, before, text, what)
}

// formerCertificates lists the certificates that work now and end with the former secret, each on a new line.
func formerCertificates(s control.Secret, issued []control.Certificate, now time.Time) string {
	early := s.Phase != control.SecretNext // the boards still issue with the former secret
	var lines []string
	for _, c := range issued {
		next := "issue it again first"
		switch {
		case !c.Works(now), !c.Former && !early:
			continue
		case c.Kept:
			next = c.Board + " renews the files; its program must load them again"
		case early:
			next = "issue it again once all boards use the new secret"
		case slices.ContainsFunc(issued, func(o control.Certificate) bool { return o.Succeeds(c, now) }):
			next = "a newer one was issued; its program must use that"
		}
		lines = append(lines, fmt.Sprintf("  %s, serial %s: %s\n", c.Name, c.Serial, next))
	}
	const copies = `copy of a board's certificate from before the rotation, such as the one that "agent env" names`
	if len(lines) == 0 { // an older agent marks none
		return "\nThat includes every " + copies + "."
	}
	return "\nThese certificates end:\n" + strings.Join(lines, "") + "So does every " + copies + "."
}

// fleetText is the fleet as the subject of a sentence.
func fleetText(s control.Status) string {
	if s.Fleet == nil {
		return "The fleet"
	}
	return fmt.Sprintf("Cluster %s (%s on)", s.Fleet.Cluster, output.Count(s.Fleet.BoardsAlive, "board"))
}
