package main

import (
	"context"
	"fmt"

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
old secret. A board that was off meanwhile gets the new secret by itself when it
is back, because it has the old one. An attacker who has the old secret and
reaches the network can do the same, so a rotation does not lock an attacker
out.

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
			return a.rotate(cmd.Context(), o, a.secretOrder(finish, stop))
		},
	}
	f := cmd.Flags()
	o.add(f)
	f.BoolVar(&finish, "finish", false, "retire the old secret")
	f.BoolVar(&stop, "stop", false, "cancel the rotation before any board accepts the new secret")
	return cmd
}

// secretOrder is an order about the fleet's secret, and what the owner is told before.
type secretOrder struct {
	text func(control.Status) string
	ordered
}

func (a *app) secretOrder(finish, stop bool) secretOrder {
	client := a.client()
	phase := func(phase string) func(control.Status) bool {
		return func(s control.Status) bool {
			return s.Fleet != nil && s.Fleet.Secret.Phase == phase && len(s.Fleet.Secret.WaitsFor) == 0
		}
	}
	const late = `the boards go on with it by themselves; "agent status" shows what they wait for`
	switch {
	case finish:
		return secretOrder{func(s control.Status) string {
			return fmt.Sprintf("All %s give up the former secret. Programs whose certificates were made with it are "+
				"shut out.", fleetText(s))
		}, ordered{give: client.FinishRotate, done: phase(control.SecretSettled), late: late,
			did: "the former secret is given up", not: "not all boards have given it up"}}
	case stop:
		return secretOrder{func(s control.Status) string {
			return fmt.Sprintf("All %s keep the present secret.", fleetText(s))
		}, ordered{give: client.StopRotate, done: phase(control.SecretSettled), late: late,
			did: "the next secret was called off", not: "not all boards have heard of it"}}
	}
	return secretOrder{func(s control.Status) string {
		return fmt.Sprintf("All %s get another secret. etcd restarts once on each, one after the other; the former "+
			"secret works until \"agent rotate --finish\".", fleetText(s))
	}, ordered{give: client.Rotate, done: phase(control.SecretNext), late: late,
		did: "all boards use the new secret; once the applications have new certificates, \"agent rotate --finish\" " +
			"gives up the former one", not: "not all boards use the new secret"}}
}

// fleetText is the fleet in an owner's words, after "all".
func fleetText(s control.Status) string {
	if s.Fleet == nil {
		return "boards"
	}
	return fmt.Sprintf("%s of cluster %s", output.Count(s.Fleet.BoardsAlive, "board"), s.Fleet.Cluster)
}

func (a *app) rotate(ctx context.Context, o orderOptions, order secretOrder) error {
	before, err := a.client().StatusToOrder(ctx)
	if err != nil {
		return err
	}
	return a.confirmAndOrder(ctx, o, before, order.text(before), order.ordered)
}
