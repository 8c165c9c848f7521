package secrets

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/cmd/agent/internal/profilefile"
	"muster/internal/durable"
	"muster/internal/problem"
	"muster/internal/quote"
	"muster/internal/wording"
)

func (g *Group) rotateCommand() *cobra.Command {
	var o cli.OperationOptions
	var finish, stop bool
	var out cli.OptionalFlag
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Rotate the fleet's secret without downtime",
		Long: `Replaces the fleet's secret in two steps, from a laptop or on any board.

First, "agent rotate" creates a new secret and sends it to all boards. Each etcd
member restarts once, one at a time, and no data changes. The boards then use
the new secret but still accept the old one, so applications keep working with
their current certificates. On a laptop, the command puts the new secret into
your default profile, and keeps the old profile beside it. If you use --profile,
add --out to save the new profile.

Second, when every application has a new certificate, "agent rotate --finish"
retires the old secret. Each member restarts again, and then rejects
certificates that were issued with the old secret. The command lists those
certificates before it asks for confirmation, and "agent doctor" shows which
ones you still have to reissue. The command also names the applications on the
boards, which need a restart if they read their certificates only at startup. If
the file in --profile still has the old secret, you must add --out FILE to save
the new profile.

A board that was offline during the rotation uses the old secret to get the new
one when it returns. An attacker who has the old secret and can reach the
network can do the same, so a rotation does not lock out an attacker. Use
"agent expel" for that.

The command is refused (exit code 5) if the board of an etcd member is offline,
or runs a version that does not support rotation. --stop cancels a rotation, but
only until the first board accepts the new secret. From then on, you must
complete the rotation. The cluster keeps working while a rotation is unfinished.`,
		Example: `  agent rotate                      start the rotation
  agent rotate --finish             once the applications have new certificates
  agent rotate --stop               cancel, if a board will not come back`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if finish && stop {
				return exit.Usage("remove one of them", "--finish and --stop cannot be used together")
			}
			if stop && out.Given {
				return exit.Usage("remove --out", "--stop does not create a new secret, so --out has nothing to write")
			}
			if err := g.CheckOperation(o); err != nil {
				return err
			}
			file, err := g.chooseSecretFile(out, "rotate")
			if err != nil {
				return err
			}
			return g.rotate(cmd.Context(), o, finish, stop, file)
		},
	}
	f := cmd.Flags()
	o.Add(f)
	addSecretOut(cmd, &out)
	f.BoolVar(&finish, "finish", false, "retire the old secret")
	f.BoolVar(&stop, "stop", false, "cancel the rotation before any board accepts the new secret")
	return cmd
}

func (g *Group) rotate(ctx context.Context, o cli.OperationOptions, finish, stop bool, out *secretFile) error {
	client := g.Client()
	before, err := client.StatusForChange(ctx)
	if err != nil {
		return err
	}
	if err := out.dropIfOvertaken(before); err != nil {
		return err
	}
	var what cli.Operation
	var issued []control.Certificate
	text, phase := fleetText(before), control.SecretSettled
	switch {
	case finish && g.finishedBefore(before, out):
		err = g.Perform(ctx, o, before,
			cli.Operation{Send: func(context.Context) error { return nil }, TimeoutHint: secretGoesOn,
				Success: "The old secret is already retired", Incomplete: "some boards still accept the old secret",
				Done: func(s control.Status) bool { return s.Fleet != nil && len(s.Fleet.Secret.WaitsFor) == 0 }})
		if err == nil && out.profile != nil && g.replacesDefault(out) {
			return g.useNewProfile(out)
		}
		return err
	case finish:
		text += " will retire the old secret. The etcd members restart one at a time, which usually takes less than " +
			"a minute. Applications whose certificates were issued with the old secret will lose access."
		if before.Fleet != nil && before.Fleet.Secret.Next != "" { // else the rotation is refused
			if issued, err = client.Ask(ctx, control.GetCertificates); err != nil {
				return err
			}
			text += formerCertificates(before.Fleet.Secret, issued, g.Now())
			if err := g.keepNextSecret(ctx, out, before); err != nil {
				return err
			}
		}
		what = cli.Operation{Send: g.Sender(control.FinishRotate), Success: "Rotation complete. The old secret is retired",
			Incomplete: "some boards still accept the old secret"}
	case stop:
		text += " will cancel the rotation and keep the old secret."
		if before.Fleet != nil && g.Laptop.Fleet != nil && g.Laptop.SecretName() == before.Fleet.Secret.Next {
			// No board admits this machine afterwards, so the command cannot follow the rotation.
			return g.confirmAndStop(ctx, o, text+" The profile that you are using has the new secret and will stop "+
				"working, so you will need the old profile again.")
		}
		return g.stopRotation(ctx, o, before, text, out)
	default:
		text += " will get a new secret. The etcd members restart one at a time, which usually takes less than a " +
			"minute. The old secret keeps working until you run " + g.Reader().Quoted("agent rotate --finish") + "."
		what = cli.Operation{Send: g.Sender(control.Rotate), Success: newSecretInUse,
			Incomplete: "some boards do not use the new secret yet"}
		phase = control.SecretNext
		if out.path != "" {
			return g.rotateTo(ctx, o, before, text, what, out)
		}
	}
	what.TimeoutHint = secretGoesOn
	what.Done = func(s control.Status) bool {
		return s.Fleet != nil && s.Fleet.Secret.Phase == phase && len(s.Fleet.Secret.WaitsFor) == 0
	}
	if err := g.ConfirmAndPerform(ctx, o, before, text, what); err != nil {
		return err
	}
	if !finish {
		return g.sayFinish(g.Reader())
	}
	if out.profile != nil && g.replacesDefault(out) {
		err = g.useNewProfile(out)
	}
	return cmp.Or(err, g.sayRestarts(issued, nil))
}

// finishedBefore reports whether the fleet has only the secret that a rotation has written to a laptop's file.
func (g *Group) finishedBefore(s control.Status, out *secretFile) bool {
	text, p := g.Laptop.ProfileText, g.Laptop.Profile
	if out.profile != nil {
		text, p = out.text, out.profile
	}
	return g.Laptop.Fleet != nil && s.Fleet != nil && s.Fleet.Secret.Next == "" &&
		s.Fleet.Secret.Name == p.SecretName() && profilefile.OriginOf(text).Operation == "rotate"
}

const newSecretInUse = "All boards use the new secret"

func (g *Group) sayFinish(r wording.Reader) error {
	return g.Println("Once your applications have new certificates, retire the old secret with " +
		r.Quoted("agent rotate --finish") + ".")
}

var secretGoesOn = problem.Hint(`the boards continue in the background. Run "agent status" to see what they are waiting for`)

// stopRotation cancels a rotation. The board accepts that if it has not yet heard of another board that is further on,
// but that board's progress then prevails.
func (g *Group) stopRotation(ctx context.Context, o cli.OperationOptions, before control.Status, text string,
	out *secretFile) error {
	var now control.Secret
	overtaken := func() bool { return now.Phase == control.SecretBoth || now.Phase == control.SecretNext }
	err := g.ConfirmAndPerform(ctx, o, before, text,
		cli.Operation{Send: g.Sender(control.StopRotate), TimeoutHint: secretGoesOn,
			Success: "Cancelled the rotation", Incomplete: "some boards have not cancelled the rotation yet",
			Done: func(s control.Status) bool {
				if s.Fleet != nil {
					now = s.Fleet.Secret
				}
				return overtaken() || now.Phase == control.SecretSettled && len(now.WaitsFor) == 0
			},
			Verify: func() error {
				if !overtaken() {
					return nil
				}
				return exit.Refuse("it is too late to stop the rotation: another board already accepted both secrets, "+
					"which is harmless", problem.FinishRotation.Remedy())
			}})
	if err != nil || out.replaces == "" {
		return err
	}
	return durable.Remove(out.path)
}

func (g *Group) confirmAndStop(ctx context.Context, o cli.OperationOptions, text string) error {
	announce, err := g.ConfirmOperation(ctx, o.Yes, text)
	if err != nil {
		return err
	}
	if err := g.Client().Command(ctx, control.StopRotate); err != nil {
		return cli.NotAccepted(err)
	}
	announce()
	return g.Println("Cancelled the rotation. Use the old profile from now on.")
}

// rotateTo starts a rotation to the secret of a file, or follows the one that an earlier run has started.
func (g *Group) rotateTo(ctx context.Context, o cli.OperationOptions, before control.Status, text string,
	what cli.Operation,
	out *secretFile) error {
	heading := secretHeading(g.ownSecret(before), "rotate")
	given, err := out.alreadyRequested(heading, before, nil)
	if err != nil {
		return err
	}
	announce := func() {}
	if what.Send = func(context.Context) error { return nil }; !given {
		if announce, err = g.ConfirmOperation(ctx, o.Yes, text); err != nil {
			return err
		}
		what.Send = func(ctx context.Context) error { return g.changeSecret(ctx, out, heading, nil) }
	} else if before.Fleet.Secret.Name == out.profile.SecretName() {
		what.Success = "Rotation complete. The old secret is retired"
	}
	what.OnAccepted = func() { announce(); g.sayStored(out) }
	what.TimeoutHint = secretGoesOn
	var now control.Secret
	what.Done = func(s control.Status) bool {
		if s.Fleet == nil {
			return false
		}
		now = s.Fleet.Secret
		return len(now.WaitsFor) == 0 && (now.Phase == control.SecretNext || now.Name == out.profile.SecretName())
	}
	what.Verify = func() error {
		if name := out.profile.SecretName(); now.Next == name || now.Name == name {
			g.Laptop.NewProfile = out.path
			return nil
		}
		return exit.Fail("someone else started a rotation too, so the secret in "+quote.Text(out.path)+" is not used",
			problem.Hint(`save a profile with the fleet's actual secret by running "agent profile show --full --out FILE"`))
	}
	err = g.Perform(ctx, o, before, what)
	if err = g.concludeSecret(out, now, err); err != nil || what.Success != newSecretInUse {
		return err
	}
	if g.replacesDefault(out) { // the second step follows the move of the file, and then needs no flags
		return g.sayFinish(wording.Reader{})
	}
	return g.sayFinish(g.Reader())
}

// keepNextSecret makes sure that the owner has the next secret before the former one ends.
func (g *Group) keepNextSecret(ctx context.Context, out *secretFile, before control.Status) error {
	next := before.Fleet.Secret.Next
	switch {
	case (out.path == "" || out.replaces != "") && (g.Laptop.Fleet == nil || g.Laptop.SecretName() == next):
		out.profile = nil
		return nil
	case out.path == "":
		return exit.Refuse("your profile has the old secret, so finishing the rotation would lock out this computer",
			problem.FinishLocksOut.Remedy())
	case out.profile == nil:
		secret, err := g.Client().NextSecret(ctx)
		if err == nil {
			err = g.storeSecret(ctx, out, secretHeading(before.Fleet.Secret.Name, "rotate"), secret)
		}
		if err != nil {
			return err
		}
	case out.profile.SecretName() != next:
		return out.errExists()
	}
	if out.replaces != "" {
		return nil
	}
	return g.Println(output.Printable(out.path + " (mode 0600) contains the new secret. Only that secret works once " +
		"the rotation is finished."))
}

// formerCertificates lists the certificates that work now and end with the former secret, each on a new line.
func formerCertificates(s control.Secret, issued []control.Certificate, now time.Time) string {
	early := s.Phase != control.SecretNext // the boards still issue with the former secret
	var lines []string
	for _, c := range issued {
		next := "reissue it before you continue"
		switch {
		case !c.Works(now), !c.Former && !early, c.Kept:
			continue
		case early:
			next = "reissue it once all boards use the new secret"
		case slices.ContainsFunc(issued, func(o control.Certificate) bool { return o.Succeeds(c, now) }):
			next = "a newer one was issued, so make sure that the application uses it"
		}
		lines = append(lines, fmt.Sprintf("  %s, serial %s: %s\n", c.Name, c.Serial, next))
	}
	const copies = "The boards' own certificates are renewed automatically. If an application uses a copy of a board's own " +
		"certificate, copy it again."
	renewed := renewedApplications(issued, nil, now)
	if renewed != "" {
		renewed = "\nThe boards also renew the certificates of these applications. Those that read their certificates " +
			"only at startup need a restart once all boards use the new secret:" + renewed
	}
	if len(lines) == 0 {
		return "\n" + copies + renewed
	}
	return "\nThese certificates will stop working:\n" + strings.Join(lines, "") + copies + renewed
}

// fleetText is the fleet as the subject of a sentence.
func fleetText(s control.Status) string {
	if s.Fleet == nil {
		return "The fleet"
	}
	return fmt.Sprintf("Cluster %s (%s online)", s.Fleet.Cluster, output.Count(s.Fleet.BoardsAlive, "board"))
}
