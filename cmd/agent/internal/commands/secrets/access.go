package secrets

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

const (
	offText     = "Access control is off. Every certificate of the fleet can read and write all keys."
	pendingText = "Access control is off, and turns on once all members use TLS."
)

func (g *Group) accessCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "access",
		Short: "Turn etcd's access control on or off, and list permissions",
		Long: `With TLS, access control is on unless you run "agent access off". etcd uses the
name in a certificate as the user name, and limits each user to its roles. The
agents connect as root, so they can still repair the cluster.`,
	}, g.accessOnCommand(), g.accessOffCommand(), g.accessListCommand())
}

func (g *Group) accessOnCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "on",
		Short: "Turn access control on again",
		Long: `Ends the effect of "agent access off", and lists the applications that lose
access because they have no role. It is safe to repeat the command, and to run
it on all boards at once.`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, err := g.Client().Ask(cmd.Context(), control.TurnAccessOn)
			if err != nil {
				return err
			}
			fmt.Fprintln(g.Stdout, "Access control is on.")
			g.printMigrated(out)
			g.warnOfMissingRoles(cmd.Context())
			return nil
		},
	}
}

// printMigrated names the applications that the migration from 0.5.0 has given a role.
func (g *Group) printMigrated(out control.Switched) {
	if len(out.AllKeys) > 0 {
		fmt.Fprintln(g.Stdout, "These applications had worked without a role, and were given one for all keys: "+
			quote.Text(strings.Join(out.AllKeys, ", ")))
	}
}

// warnOfMissingRoles names the applications that access control has shut out.
func (g *Group) warnOfMissingRoles(ctx context.Context) {
	users, err := g.Client().Ask(ctx, control.GetUsers)
	var issued []control.Certificate
	if err == nil {
		issued, err = g.Client().Ask(ctx, control.GetCertificates)
	}
	warning := ""
	if err != nil {
		warning = fmt.Sprintf("could not check whether any application has lost access: %v. Check with %s", err,
			g.Reader().Quoted("agent access list"))
	} else if names := withoutRole(users, issued, g.Now()); len(names) > 0 {
		warning = "these applications have a certificate but no etcd role, so they cannot read or write any key: " +
			quote.Text(strings.Join(names, ", ")) + "\n  hint: " + g.Reader().Remedy(problem.GrantRoles.Remedy())
	}
	if warning != "" {
		fmt.Fprintln(g.Stderr, "agent: warning: "+output.Printable(warning))
	}
}

// withoutRole names the applications whose certificates work and whose users may do nothing. issued is sorted by name.
func withoutRole(users control.Users, issued []control.Certificate, now time.Time) (names []string) {
	for _, c := range issued {
		if c.Works(now) && !slices.ContainsFunc(users.Users, func(u control.User) bool {
			return u.Name == c.Name && (u.Admin || len(u.Grants) > 0)
		}) {
			names = append(names, c.Name)
		}
	}
	return slices.Compact(names)
}

func (g *Group) accessOffCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "off",
		Short: "Turn access control off, but keep the users and roles",
		Long: `Lets every certificate of the fleet do everything in etcd, including removing
members. The boards remember this choice, also through a recovery, until you run
"agent access on" or "etcdctl auth enable".`,
		Args: cli.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, err := g.Client().Ask(cmd.Context(), control.TurnAccessOff)
			if err != nil {
				return err
			}
			fmt.Fprintln(g.Stdout, offText)
			g.printMigrated(out)
			return nil
		},
	}
}

func (g *Group) accessListCommand() *cobra.Command {
	return cli.ListCommand(g.App, &cobra.Command{
		Use:   "list",
		Short: "List etcd's users with their permissions and certificates",
	}, control.GetUsers, func(users control.Users) error {
		switch {
		case users.On:
			fmt.Fprintln(g.Stdout, "Access control is on.")
		case users.Pending:
			fmt.Fprintln(g.Stdout, pendingText+" Until then, every certificate of the fleet can read and write all keys.")
		default:
			fmt.Fprintln(g.Stdout, offText)
		}
		t := output.NewTable(g.Stdout)
		fmt.Fprintln(t, "USER\tREADS\tWRITES\tCERTIFICATES")
		for _, u := range users.Users {
			reads, writes := grantText(u)
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", quote.Word(u.Name), reads, writes, quote.Text(certificatesOf(u)))
		}
		return t.Flush()
	})
}

// grantText are the keys that a user may read and write.
func grantText(u control.User) (reads, writes string) {
	if u.Admin {
		return "all", "all"
	}
	var r, w []string
	for _, g := range u.Grants {
		keys := keysText(g)
		if g.Read {
			r = append(r, keys)
		}
		if g.Write {
			w = append(w, keys)
		}
	}
	return output.OrDash(strings.Join(r, " ")), output.OrDash(strings.Join(w, " "))
}

// keysText shows the keys of a grant as PREFIX*, KEY or FIRST..END. Text that could be mistaken for another form is in
// quotes.
func keysText(g control.Grant) string {
	key := func(s string) string {
		if s == "-" || strings.Contains(s, "..") || g.End != "" && strings.HasSuffix(s, "*") {
			return strconv.Quote(s)
		}
		return quote.Word(s)
	}
	switch {
	case g.End == g.Prefix+"\x00":
		return key(g.Prefix)
	case g.End != "":
		return key(g.Prefix) + ".." + key(g.End)
	case g.Prefix == "":
		return "*"
	}
	return key(g.Prefix) + "*"
}

// certificatesOf says which certificates are out for a user.
func certificatesOf(u control.User) string {
	if u.Name == "root" {
		return "one on each board"
	}
	var out []string
	for _, c := range u.Certificates {
		out = append(out, fmt.Sprintf("issued by %s on %s", c.Board, c.Issued.Format("2006-01-02")))
	}
	return output.OrDash(strings.Join(out, "; "))
}
