package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster/agent/control"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (a *app) accessVerb() *cobra.Command {
	return parentVerb(&cobra.Command{
		Use:   "access",
		Short: "Turn etcd's access control on or off, and list who may do what",
		Long: `Without access control every certificate of the fleet may read and write all
keys. With it, etcd uses the name in a certificate as the user name, and each
user is limited to its roles. The agents connect as root, so they can still
repair the cluster.`,
		GroupID: groupSecrets,
	}, a.accessOnVerb(), a.accessOffVerb(), a.accessListVerb())
}

func (a *app) accessOnVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "on",
		Short: "Turn access control on, unless that would lock a board out",
		Long: `Creates the etcd user root if there is none, and prints its password only this
once; the password is for etcdctl on machines without a board's certificate.
Then turns access control on, and names the applications that have no role and
are shut out. It is safe to repeat, and to run on all boards at once; one of
them prints the password. Refused (exit code 5) while a board that is on does
not answer or has too old a version.`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			out, err := a.client().SwitchAccess(cmd.Context(), true)
			if err != nil {
				return err
			}
			fmt.Fprintln(a.stdout, "access control is on")
			if out.Password != "" {
				fmt.Fprintf(a.stdout, "password of the user root, shown this once: %s\n", out.Password)
			}
			a.warnOfPowerless(cmd.Context())
			return nil
		},
	}
}

// warnOfPowerless names the applications that access control has shut out.
func (a *app) warnOfPowerless(ctx context.Context) {
	users, err := a.client().Users(ctx)
	var issued []control.Certificate
	if err == nil {
		issued, err = a.client().Certificates(ctx)
	}
	warning := ""
	if err != nil {
		warning = fmt.Sprintf(`whether it shuts an application out is not known: %v; %s shows it`, err,
			a.reader().Quoted("agent access list"))
	} else if names := powerless(users, issued, a.now()); len(names) > 0 {
		warning = "these applications have a certificate and no role, so they can no longer read or write any key: " +
			strings.Join(names, ", ") + "; " + a.reader().Remedy(problem.GrantRoles.Remedy())
	}
	if warning != "" {
		fmt.Fprintln(a.stderr, "agent: warning: "+output.Printable(warning))
	}
}

// powerless names the applications whose certificates work and whose users may do nothing. issued is sorted by name.
func powerless(users control.Users, issued []control.Certificate, now time.Time) (names []string) {
	for _, c := range issued {
		if c.Works(now) && !slices.ContainsFunc(users.Users, func(u control.User) bool {
			return u.Name == c.Name && (u.Admin || len(u.Grants) > 0)
		}) {
			names = append(names, c.Name)
		}
	}
	return slices.Compact(names)
}

func (a *app) accessOffVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "off",
		Short: "Turn access control off; users and roles are kept",
		Args:  noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if _, err := a.client().SwitchAccess(cmd.Context(), false); err != nil {
				return err
			}
			fmt.Fprintln(a.stdout, "access control is off: every certificate may read and write everything")
			return nil
		},
	}
}

func (a *app) accessListVerb() *cobra.Command {
	return listVerb(a, &cobra.Command{
		Use:   "list",
		Short: "List etcd's users with their permissions and certificates",
	}, (*control.Client).Users, func(users control.Users) error {
		state := "off: every certificate may read and write everything"
		if users.On {
			state = "on"
		}
		fmt.Fprintln(a.stdout, "access control is "+state)
		t := output.NewTable(a.stdout)
		fmt.Fprintln(t, "USER\tREADS\tWRITES\tCERTIFICATES")
		for _, u := range users.Users {
			reads, writes := grantWords(u)
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\n", quote.Word(u.Name), reads, writes, quote.Text(outFor(u)))
		}
		return t.Flush()
	})
}

// grantWords are the keys that a user may read and write.
func grantWords(u control.User) (reads, writes string) {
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

// outFor says which certificates are out for a user.
func outFor(u control.User) string {
	if u.Name == "root" {
		return "one on each board"
	}
	var out []string
	for _, c := range u.Certificates {
		out = append(out, fmt.Sprintf("%s, %s", c.Board, c.Issued.Format("2006-01-02")))
	}
	return output.OrDash(strings.Join(out, "; "))
}
