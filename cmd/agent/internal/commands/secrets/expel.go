package secrets

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (g *Group) expelCommand() *cobra.Command {
	var o cli.OperationOptions
	var out cli.OptionalFlag
	cmd := &cobra.Command{
		Use:   "expel BOARD…",
		Short: "Lock out lost or stolen boards by giving the others a new secret",
		Long: `Use this command when a board or its SD card is lost or stolen. A standby
replaces the board's etcd member, and all other boards get a new secret. That
takes about as long as restarting etcd twice on each board. The old secret then
no longer gives access to gossip or etcd, and open connections are closed.

On a laptop, the command puts the new secret into your default profile, and
keeps the old profile beside it. If you use --profile, you must add --out to
save the new profile. Replace any copy of the profile that you keep with your
snapshots. You can also run the command on any board, even the one to expel. If
it is interrupted, run the same command again.

All certificates that were issued with the old secret stop working. The command
lists them before it asks for confirmation. Afterwards it names the applications
on the boards, which need a restart if they read their certificates only at
startup.

Applications have credentials of their own, which the lost board has too. With
Muster's PostgreSQL setup, the primary replaces its passwords within a minute,
and clients need the new service file. If you set up PostgreSQL by hand, change
its passwords yourself. With k3s, Muster cannot lock the board out, so first
follow "Security" in docs/recipes/k3s.md. The command says which of these
applications it finds.

Boards that are offline are locked out too. To bring one back, save the current
profile with "agent profile show --join-only --out FILE", and run
"agent join --profile FILE --instead" on that board.

The lost board has full access until the command completes, so switch it off or
unplug it if you can. It keeps its copy of the cluster's data. If someone used
the old secret to run "agent profile apply", those settings stay in effect. The
command shows the applied settings, and "agent profile back" rolls them back.

The only voter of a cluster cannot be expelled (exit code 5).`,
		Example: `  agent expel pi-12                lock out one board
  agent expel pi-12 pi-13 --yes    lock out two, without confirmation`,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return fmt.Errorf("specify the BOARD to expel, by name or ID")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := g.CheckOperation(o); err != nil {
				return err
			}
			file, err := g.chooseSecretFile(out, expulsionOf(args)...)
			if err != nil {
				return err
			}
			if g.Laptop.Fleet != nil && file.path == "" {
				return exit.Usage("add --out FILE to save a profile with the new secret",
					"expelling a board changes the fleet's secret, which would lock this computer out too")
			}
			return g.expel(cmd.Context(), o, args, file)
		},
	}
	o.Add(cmd.Flags())
	addSecretOut(cmd, &out)
	return cmd
}

// expulsionOf names the operation in the heading of a secret's file.
func expulsionOf(boards []string) []string {
	return append([]string{"expel"}, slices.Sorted(slices.Values(boards))...)
}

func (g *Group) expel(ctx context.Context, o cli.OperationOptions, out []string, file *secretFile) error {
	client := g.Client()
	if fleet := g.Laptop.Fleet; fleet != nil { // the board that gets the request learns the new secret
		if err := fleet.Distrust(ctx, out); err != nil {
			return err
		}
	}
	before, err := client.StatusForChange(ctx)
	if err != nil {
		return err
	}
	self := slices.Contains(out, before.Board.Name) || slices.Contains(out, before.Board.ID)
	if self && file.path != "" {
		return exit.Refuse("cannot use --out on the board that is being expelled, because it must not see the new secret",
			problem.ExpelElsewhere.Remedy())
	}
	former, rotated := g.ownSecret(before), file.otherNext(before)
	if g.Laptop.Fleet == nil {
		former = cmp.Or(rotated, former) // a repeated command finds the rotation finished
	}
	heading := secretHeading(former, expulsionOf(out)...)
	given, err := file.alreadyRequested(heading, before, out)
	if err != nil && file.replaces != "" && before.Fleet != nil && before.Fleet.Secret.Name == file.profile.SecretName() {
		// The profile needs that secret in any case, or this computer would stay locked out.
		return cmp.Or[error](g.installSecret(file), exit.Fail("the earlier expulsion is complete, but the fleet still lists "+
			strings.Join(out, " or "), "if that board has joined again since then, run the same command once more"))
	}
	if err != nil {
		return err
	}
	issued, err := client.Ask(ctx, control.GetCertificates)
	if err != nil {
		return err
	}
	edition, apps := "", g.findApplications(ctx)
	if !given {
		if edition, err = g.confirmExpulsion(ctx, o, before, out, issued, apps); err != nil {
			return err
		}
	}
	var members []string // client URLs
	var present control.Secret
	first, drawn := "", ""
	if before.Fleet != nil && !(given && before.Fleet.Secret.Next == "") { // else an earlier run has completed it
		first = before.Fleet.Secret.Name
	}
	err = g.Perform(ctx, o, before, cli.Operation{
		Send: func(ctx context.Context) (err error) {
			switch {
			case file.path == "":
				_, err = client.Call(ctx, control.Expel, control.Expulsion{Boards: out})
			case !given:
				err = g.changeSecret(ctx, file, heading, out)
			}
			if file.profile != nil {
				drawn = file.profile.SecretName()
			}
			return err
		},
		OnAccepted: func() { g.sayStored(file) },
		Done: func(s control.Status) bool {
			if self {
				// This board hears nothing of the change: it only finds that the others have gone, and then refuse it.
				for _, m := range slices.Concat(before.Members, s.Members) {
					members = append(members, m.ClientURLs...)
				}
				slices.Sort(members)
				members = slices.Compact(members)
				return s.Board.State == string(bootstrap.Late) && s.Board.Holding && g.refusedByAll(ctx, members)
			}
			if s.Fleet == nil {
				return false
			}
			present = s.Fleet.Secret
			if present.Next != rotated {
				drawn = cmp.Or(drawn, present.Next)
			}
			return present.Name != first && present.Name != rotated && present.Phase == control.SecretSettled &&
				len(present.WaitsFor) == 0
		},
		Verify: func() error {
			if drawn == "" || present.Name == drawn {
				return nil
			}
			return exit.Fail("the fleet's secret has changed, but not to the one that this command created",
				"someone else changed the secret too, possibly an attacker. Unplug any device that is not yours, and "+
					"run the command again")
		},
		Success:     apps.success(),
		Incomplete:  "some boards still accept the old secret",
		TimeoutHint: secretGoesOn})
	if err = g.concludeSecret(file, present, err); err != nil {
		return err
	}
	g.Laptop.NewProfile = file.path
	if text := apps.after(strings.Join(out, ", "), self, g.Reader()); text != "" {
		err = g.Println(output.Printable(strings.TrimSuffix(text, "\n")))
	}
	if err != nil || self {
		return err
	}
	if err := g.sayRestarts(issued, out); err != nil {
		return err
	}
	// Until now, the thief could still apply settings.
	if now := g.survivingSettings(ctx, before); now != edition && now != "" {
		return g.Println(output.Printable(strings.TrimSuffix(now, "\n")))
	}
	return nil
}

// otherNext names the fleet's next secret, unless that is the one in the file. An expulsion passes through the secret
// of an open rotation, which the expelled board has too.
func (f *secretFile) otherNext(s control.Status) string {
	if s.Fleet == nil || f.profile != nil && f.profile.SecretName() == s.Fleet.Secret.Next {
		return ""
	}
	return s.Fleet.Secret.Next
}

// recipientText says which board gets the new secret from a laptop, and what proves that board.
func recipientText(target control.Whereabouts, known time.Time) string {
	text := fmt.Sprintf("\nThis computer will send the new secret to %s at %s", target.Name, target.Address)
	if known.IsZero() {
		return text + ". It has not seen that board's identity key before, so an attacker on the network could pose " +
			"as that board. Disconnect the stolen board first, or run this command on a board."
	}
	return text + ". That board has proved its identity with a key that this computer first saw on " +
		known.Local().Format("2006-01-02 at 15:04") +
		". If the expelled board was lost before then, that key could be an attacker's, so run this command on a " +
		"board instead."
}

// confirmExpulsion shows what an expulsion does, and asks. It returns its text about the fleet's settings.
func (g *Group) confirmExpulsion(ctx context.Context, o cli.OperationOptions, before control.Status,
	out []string, issued []control.Certificate, apps foundApplications) (string, error) {
	// Check first, so that the owner is not asked to confirm an expulsion that would be refused.
	who, err := g.Client().Call(ctx, control.Expel, control.Expulsion{Boards: out, Check: true})
	if err != nil {
		return "", err
	}
	boards := strings.Join(out, ", ")
	var text strings.Builder
	text.WriteString(fmt.Sprintf("%s, which usually takes less than a minute. These boards will get the new secret: %s.",
		apps.promise(boards), strings.Join(who.Follow, ", ")))
	if before.Fleet != nil && before.Fleet.Secret.Next != "" {
		text.WriteString("\nThis also ends the secret rotation that is in progress. Both its old and its new secret will stop working.")
	}
	if len(who.Behind) > 0 {
		text.WriteString(fmt.Sprintf("\nThese boards are offline, and will be locked out too: %s. To keep them in the fleet, "+
			"bring them online first.", strings.Join(who.Behind, ", ")))
	}
	for _, name := range slices.Sorted(maps.Keys(who.Renewed)) {
		text.WriteString(fmt.Sprintf("\nThe identity key of %s changed on %s. Either its disk was erased then, or another "+
			"device is using its name. If you did not erase or replace that disk, expel that board too.",
			name, who.Renewed[name].Format(time.DateOnly)))
	}
	if fleet := g.Laptop.Fleet; fleet != nil {
		text.WriteString(recipientText(fleet.Target(), fleet.TargetKnownSince()))
	}
	edition := g.survivingSettings(ctx, before)
	return edition, g.Confirm(ctx, o.Yes, text.String()+"\n"+apps.before(boards)+edition+endingCertificates(out, issued, g.Now()))
}

// refusedByAll reports whether no member answers this board's certificate any more.
func (g *Group) refusedByAll(ctx context.Context, members []string) bool {
	access, err := g.Client().Ask(ctx, control.GetAccess)
	if err != nil {
		return false
	}
	if access.Key == "" || len(members) == 0 {
		return true // without TLS etcd refuses nobody
	}
	access.Endpoints = members
	c, err := etcd.Dial(g.EtcdClient(access))
	if err != nil {
		return false
	}
	defer c.Close()
	return !slices.ContainsFunc(members, func(url string) bool {
		_, err := c.Status(ctx, url)
		return err == nil || ctx.Err() != nil
	})
}

// endingCertificates lists the certificates that work now and end with the present secret.
func endingCertificates(expelled []string, issued []control.Certificate, now time.Time) string {
	var text strings.Builder
	fmt.Fprintf(&text, "These certificates will stop working:\n  the board certificates of %s\n",
		strings.Join(expelled, ", "))
	for _, c := range issued {
		if !c.Works(now) {
			continue
		}
		next := "reissue it afterwards"
		if c.Kept && !slices.Contains(expelled, c.Board) {
			next = c.Board + " renews it automatically if that board gets the new secret"
		}
		fmt.Fprintf(&text, "  %s, serial %s: %s\n", c.Name, c.Serial, next)
	}
	return text.String() + `The remaining boards get new certificates automatically. If you have copied a ` +
		`board's certificate to ` +
		"another place, copy it again afterwards."
}
