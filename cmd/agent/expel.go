package main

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
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
)

func (a *app) expelVerb() *cobra.Command {
	var o orderOptions
	var out optional
	cmd := &cobra.Command{
		Use:   "expel BOARD…",
		Short: "Lock lost or stolen boards out by giving all others a new secret",
		Long: `Use this command when a board or its card was lost or stolen. Run it on any
board, including the one to expel. A standby replaces the expelled member; the
only voter of a cluster cannot be expelled (exit code 5). Then all other boards
get a new secret, which takes about as long as two restarts of etcd on each
board. After that the old secret no longer gives access to gossip or etcd, and
open connections are closed.

All certificates that were made with the old secret are refused. The command
lists them before it asks for confirmation. Boards that are off now are locked
out too. To bring one back, run "agent join --profile FILE --instead" there with
the present profile, which "agent profile show --join-only --out FILE" writes.

--out writes the profile with the new secret before the order is given; keep it
in place of the old one, also beside your snapshots. From another computer --out
is required. After an interruption, run the same command again.

Until the expulsion is complete, the lost board is a full member of the fleet.
Switch it off, or unplug it, if you can. The board keeps its copy of the
cluster's data. Settings that were applied with the old secret stay in force:
the command shows them, and "agent profile back" undoes them.`,
		Example: `  agent expel pi-12             lists the boards that get the new secret, and asks
  agent expel pi-12 pi-13 --yes
  agent expel pi-12 --profile lab.yaml --out lab-new.yaml`,
		GroupID: groupSecrets,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return fmt.Errorf("needs the BOARD to expel, by name or ID")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.checkOrder(o); err != nil {
				return err
			}
			file, err := a.openSecretFile(out.text)
			if err != nil {
				return err
			}
			return a.expel(cmd.Context(), o, args, file)
		},
	}
	o.add(cmd.Flags())
	addSecretOut(cmd, &out)
	return cmd
}

func (a *app) expel(ctx context.Context, o orderOptions, out []string, file *secretFile) error {
	client := a.client()
	if fleet := a.laptop.fleet; fleet != nil { // the board that takes the order learns the new secret
		if err := fleet.Distrust(ctx, out); err != nil {
			return err
		}
	}
	before, err := client.StatusToOrder(ctx)
	if err != nil {
		return err
	}
	self := slices.Contains(out, before.Board.Name) || slices.Contains(out, before.Board.ID)
	if self && file.path != "" {
		return exit.Refuse("a board that is expelled must not see the new secret", problem.ExpelElsewhere.Remedy())
	}
	former, rotated := a.ownSecret(before), file.otherNext(before)
	if a.laptop.fleet == nil {
		former = cmp.Or(rotated, former) // a repeated command finds the rotation finished
	}
	heading := secretHeading(former, append([]string{"expel"}, slices.Sorted(slices.Values(out))...)...)
	given, err := file.ordered(heading, before, out)
	edition := ""
	if err == nil && !given {
		edition, err = a.confirmExpulsion(ctx, o, before, out)
	}
	if err != nil {
		return err
	}
	var members []string // client URLs
	var present control.Secret
	first, drawn := "", ""
	if before.Fleet != nil && !(given && before.Fleet.Secret.Next == "") { // else an earlier run has completed it
		first = before.Fleet.Secret.Name
	}
	err = a.order(ctx, o, before, ordered{
		give: func(ctx context.Context) (err error) {
			switch {
			case file.path == "":
				_, err = client.Expel(ctx, control.Expulsion{Boards: out})
			case !given:
				err = a.changeSecret(ctx, file, heading, out)
			}
			if file.profile != nil {
				drawn = file.profile.SecretName()
			}
			return err
		},
		taken: func() { a.sayStored(file) },
		done: func(s control.Status) bool {
			if self {
				// This board hears nothing of the change: it only finds that the others have gone, and then refuse it.
				for _, m := range slices.Concat(before.Members, s.Members) {
					members = append(members, m.ClientURLs...)
				}
				slices.Sort(members)
				members = slices.Compact(members)
				return s.Board.State == string(bootstrap.Late) && s.Board.Holding && a.refusedByAll(ctx, members)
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
		spoilt: func() error {
			if drawn == "" || present.Name == drawn {
				return nil
			}
			return exit.Fail("the fleet has another secret, but not the one that this command created",
				"somebody else has changed it too, perhaps the thief; unplug what is not yours, and run the "+
					"command again")
		},
		did: "the former secret no longer works", not: "not all boards have given up the former secret",
		late: secretGoesOn})
	if err = a.concludeSecret(file, present, err); err != nil || self {
		return err
	}
	a.laptop.successor = file.path
	// The thief could order settings until now.
	if now := a.survivingEdition(ctx, before); now != edition && now != "" {
		return a.sayln(output.Printable(strings.TrimSuffix(now, "\n")))
	}
	return nil
}

// otherNext names the fleet's next secret, unless that is the one in the file. An expulsion passes through the secret of
// an open rotation, which the expelled board has too.
func (f *secretFile) otherNext(s control.Status) string {
	if s.Fleet == nil || f.profile != nil && f.profile.SecretName() == s.Fleet.Secret.Next {
		return ""
	}
	return s.Fleet.Secret.Next
}

// takerText says which board gets the new secret from a laptop, and what proves that board.
func takerText(taker control.Whereabouts, known time.Time) string {
	text := fmt.Sprintf(" This machine sends the new secret to %s at %s", taker.Name, taker.Address)
	if known.IsZero() {
		return text + ", whose key it has not seen before. A thief who is on the network now could pose as that board: " +
			"unplug the thief first, or expel on a board."
	}
	return text + ", which has proved the key that this machine learned on " + known.Local().Format("2006-01-02 at 15:04") +
		". If the loss was earlier, that key may be the thief's."
}

// confirmExpulsion shows what an expulsion does, and asks. It returns its text about the fleet's settings.
func (a *app) confirmExpulsion(ctx context.Context, o orderOptions, before control.Status, out []string) (string, error) {
	client := a.client()
	// Check first, so that the owner is not asked to confirm an order that would be refused.
	who, err := client.Expel(ctx, control.Expulsion{Boards: out, Check: true})
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("%s will be out for good. These get the new secret: %s.", strings.Join(out, ", "),
		strings.Join(who.Follow, ", "))
	if before.Fleet != nil && before.Fleet.Secret.Next != "" {
		text += " This finishes the open rotation, and both of its secrets stop working."
	}
	if len(who.Behind) > 0 {
		text += fmt.Sprintf(" These are off and stay behind: %s.", strings.Join(who.Behind, ", "))
	}
	for _, name := range slices.Sorted(maps.Keys(who.Renewed)) {
		text += fmt.Sprintf(" %s has had another key since %s: its disk was emptied then, or somebody uses its name.",
			name, who.Renewed[name].Format(time.DateOnly))
	}
	if fleet := a.laptop.fleet; fleet != nil {
		text += takerText(fleet.Taker(), fleet.TakerKnownSince())
	}
	issued, err := client.Certificates(ctx)
	if err != nil {
		return "", err
	}
	edition := a.survivingEdition(ctx, before)
	return edition, a.confirm(ctx, o.yes, text+"\n"+edition+endingCertificates(out, issued, a.now()))
}

// refusedByAll reports whether no member answers this board's certificate any more.
func (a *app) refusedByAll(ctx context.Context, members []string) bool {
	access, err := a.client().Access(ctx)
	if err != nil {
		return false
	}
	if access.Key == "" || len(members) == 0 {
		return true // without TLS etcd refuses nobody
	}
	c, err := etcd.Dial(etcd.ClientConfig{Endpoints: members, CA: access.CA, Cert: access.Cert, Key: access.Key})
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
	fmt.Fprintf(&text, "These certificates end:\n  those of the board itself: %s\n", strings.Join(expelled, ", "))
	for _, c := range issued {
		if !c.Works(now) {
			continue
		}
		next := "issue it again"
		if c.Kept && !slices.Contains(expelled, c.Board) {
			next = c.Board + " renews it if that board gets the new secret"
		}
		fmt.Fprintf(&text, "  %s, serial %s: %s\n", c.Name, c.Serial, next)
	}
	return text.String() + `So does every copy of a board's certificate, such as the one that "agent env" names.`
}
