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
	"muster/internal/problem"
	"muster/internal/quote"
)

func (a *app) rotateVerb() *cobra.Command {
	var o orderOptions
	var finish, stop bool
	var out optional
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
cluster keeps working in the meantime.

--out writes the profile with the new secret before the order is given. From
another computer, --finish needs either that file as --profile, or --out.`,
		Example: `  agent rotate                asks first
  agent rotate --profile lab.yaml --out lab-new.yaml
  agent rotate --finish       when the applications have new certificates
  agent rotate --stop         the rotation waits for a board that will not return`,
		GroupID: groupSecrets,
		Args:    noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if finish && stop {
				return exit.Usage("give one of them", "--finish and --stop exclude each other")
			}
			if stop && out.given {
				return exit.Usage("leave --out out", "--stop makes no new secret")
			}
			if err := a.checkOrder(o); err != nil {
				return err
			}
			file, err := a.openSecretFile(out.text)
			if err != nil {
				return err
			}
			return a.rotate(cmd.Context(), o, finish, stop, file)
		},
	}
	f := cmd.Flags()
	o.add(f)
	addSecretOut(cmd, &out)
	f.BoolVar(&finish, "finish", false, "retire the old secret")
	f.BoolVar(&stop, "stop", false, "cancel the rotation before any board accepts the new secret")
	return cmd
}

func (a *app) rotate(ctx context.Context, o orderOptions, finish, stop bool, out *secretFile) error {
	client := a.client()
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	var what ordered
	text, phase := fleetText(before), control.SecretSettled
	switch {
	case finish && a.finishedBefore(before, out):
		return a.order(ctx, o, before, ordered{give: func(context.Context) error { return nil }, late: secretGoesOn,
			did: "the former secret is given up already", not: "not all boards have given it up",
			done: func(s control.Status) bool { return s.Fleet != nil && len(s.Fleet.Secret.WaitsFor) == 0 }})
	case finish:
		text += " will give up the former secret. Programs whose certificates were made with it are shut out."
		if before.Fleet != nil && before.Fleet.Secret.Next != "" { // else the order is refused
			issued, err := client.Certificates(ctx)
			if err != nil {
				return err
			}
			text += formerCertificates(before.Fleet.Secret, issued, a.now())
			if err := a.keepNextSecret(ctx, out, before); err != nil {
				return err
			}
		}
		what = ordered{give: client.FinishRotate, did: "the former secret is given up",
			not: "not all boards have given it up"}
	case stop:
		text += " will keep the present secret."
		if before.Fleet != nil && a.laptop.fleet != nil && a.laptop.secretName() == before.Fleet.Secret.Next {
			// No board admits this machine afterwards, so the command cannot follow the order.
			return a.confirmAndStop(ctx, o, text+" This profile then opens nothing: you need the former one again.")
		}
		what = ordered{give: client.StopRotate, did: "the next secret was called off",
			not: "not all boards have heard of it"}
	default:
		text += " will get another secret. etcd restarts once on each board, one at a time; the former " +
			"secret works until " + a.reader().Quoted("agent rotate --finish") + "."
		what = ordered{give: client.Rotate,
			did: "all boards use the new secret; once the applications have new certificates, " +
				"\"agent rotate --finish\" gives up the former one", not: "not all boards use the new secret"}
		phase = control.SecretNext
		if out.path != "" {
			return a.rotateTo(ctx, o, before, text, what, out)
		}
	}
	what.late = secretGoesOn
	what.done = func(s control.Status) bool {
		return s.Fleet != nil && s.Fleet.Secret.Phase == phase && len(s.Fleet.Secret.WaitsFor) == 0
	}
	return a.confirmAndOrder(ctx, o, before, text, what)
}

// finishedBefore reports whether the fleet has only the secret that a rotation has written to a laptop's file.
func (a *app) finishedBefore(s control.Status, out *secretFile) bool {
	text, p := a.laptop.text, a.laptop.own
	if out.profile != nil {
		text, p = out.text, out.profile
	}
	heading, _, _ := strings.Cut(string(text), "\n")
	return a.laptop.fleet != nil && s.Fleet != nil && s.Fleet.Secret.Next == "" && s.Fleet.Secret.Name == p.SecretName() &&
		strings.HasSuffix(heading, "by the order: rotate")
}

var secretGoesOn = problem.Hint(`the boards go on with it by themselves; "agent status" shows what they wait for`)

func (a *app) confirmAndStop(ctx context.Context, o orderOptions, text string) error {
	announce, err := a.confirmOrder(ctx, o.yes, text)
	if err != nil {
		return err
	}
	if err := a.client().StopRotate(ctx); err != nil {
		return notTaken(err)
	}
	announce()
	return a.sayln("the next secret was called off; use the former profile")
}

// rotateTo starts a rotation to the secret of a file, or follows the one that an earlier run has started.
func (a *app) rotateTo(ctx context.Context, o orderOptions, before control.Status, text string, what ordered,
	out *secretFile) error {
	heading := secretHeading(a.ownSecret(before), "rotate")
	given, err := out.ordered(heading, before, nil)
	if err != nil {
		return err
	}
	announce := func() {}
	if what.give = func(context.Context) error { return nil }; !given {
		if announce, err = a.confirmOrder(ctx, o.yes, text); err != nil {
			return err
		}
		what.give = func(ctx context.Context) error { return a.changeSecret(ctx, out, heading, nil) }
	} else if before.Fleet.Secret.Name == out.profile.SecretName() {
		what.did = "the former secret is given up"
	}
	what.taken = func() { announce(); a.sayStored(out) }
	what.late = secretGoesOn
	var now control.Secret
	what.done = func(s control.Status) bool {
		if s.Fleet == nil {
			return false
		}
		now = s.Fleet.Secret
		return len(now.WaitsFor) == 0 && (now.Phase == control.SecretNext || now.Name == out.profile.SecretName())
	}
	what.spoilt = func() error {
		if name := out.profile.SecretName(); now.Next == name || now.Name == name {
			a.laptop.successor = out.path
			return nil
		}
		return exit.Fail("somebody else has ordered a rotation too, so the secret in "+quote.Text(out.path)+" is not used",
			problem.Hint(`"agent profile show --full --out FILE" writes the profile with the secret that is`))
	}
	err = a.order(ctx, o, before, what)
	return a.concludeSecret(out, now, err)
}

// keepNextSecret makes sure that the owner has the next secret before the former one ends.
func (a *app) keepNextSecret(ctx context.Context, out *secretFile, before control.Status) error {
	next := before.Fleet.Secret.Next
	switch {
	case out.path == "" && (a.laptop.fleet == nil || a.laptop.secretName() == next):
		return nil
	case out.path == "":
		return exit.Refuse("the profile has the former secret, so this machine would be locked out",
			problem.FinishLocksOut.Remedy())
	case out.profile == nil:
		secret, err := a.client().NextSecret(ctx)
		if err == nil {
			err = a.storeSecret(ctx, out, secretHeading(before.Fleet.Secret.Name, "rotate"), secret)
		}
		if err != nil {
			return err
		}
	case out.profile.SecretName() != next:
		return out.errExists()
	}
	return a.sayln(output.Printable(out.path + ": mode 0600; it holds the new secret, which alone works after this order"))
}

// formerCertificates lists the certificates that work now and end with the former secret, each on a new line.
func formerCertificates(s control.Secret, issued []control.Certificate, now time.Time) string {
	early := s.Phase != control.SecretNext // the boards still issue with the former secret
	var lines []string
	renewed := ""
	for _, c := range issued {
		next := "issue it again first"
		switch {
		case !c.Works(now), !c.Former && !early:
			continue
		case c.Kept:
			renewed = "\nThe boards renew the certificates that were issued with --for, so those need nothing, unless a " +
				"program reads its files only when it starts."
			continue
		case early:
			next = "issue it again once all boards use the new secret"
		case slices.ContainsFunc(issued, func(o control.Certificate) bool { return o.Succeeds(c, now) }):
			next = "a newer one was issued; its program must use that"
		}
		lines = append(lines, fmt.Sprintf("  %s, serial %s: %s\n", c.Name, c.Serial, next))
	}
	const copies = `copy of a board's certificate from before the rotation, such as the one that "agent env" names`
	if len(lines) == 0 { // an older agent marks none
		return "\nThat includes every " + copies + "." + renewed
	}
	return "\nThese certificates end:\n" + strings.Join(lines, "") + "So does every " + copies + "." + renewed
}

// fleetText is the fleet as the subject of a sentence.
func fleetText(s control.Status) string {
	if s.Fleet == nil {
		return "The fleet"
	}
	return fmt.Sprintf("Cluster %s (%s on)", s.Fleet.Cluster, output.Count(s.Fleet.BoardsAlive, "board"))
}
