package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (a *app) certVerb() *cobra.Command {
	return parentVerb(&cobra.Command{
		Use:   "cert",
		Short: "Issue, list and revoke client certificates for applications",
		Long: `Each application gets its own certificate, and an etcd user with the same name.
"agent access on" makes etcd enforce each user's role; until then every
certificate may read and write everything. These certificates give no access to
etcd's peer port.`,
		Example: `  agent cert issue web --role app/:rw --role config/:r --for www-data
  agent cert issue laptop --role app/:r --out laptop --days 90
  agent cert revoke laptop`,
		GroupID: groupSecrets,
	}, a.certIssueVerb(), a.certListVerb(), a.certRevokeVerb())
}

// certificateOrder is what an owner says of a certificate.
type certificateOrder struct {
	control.Application
	roles   []string
	account string // whom an application on this board runs as
}

func (a *app) certIssueVerb() *cobra.Command {
	var o certificateOrder
	cmd := &cobra.Command{
		Use:   "issue NAME",
		Short: "Issue a certificate, and give its etcd user a role",
		Long: `With --for the certificate is for an application on this board that runs as that
user. The files are in /var/lib/muster-certs/NAME, readable by the user's group,
and the agent renews them. Needs root. With --out the files are written once,
for another machine. --out - writes them to standard output as a tar archive;
the paths in its env are relative to the directory that you unpack it into.
"agent proxy" on that machine follows the voters, with the added fleet.json.

The files are ca.pem, cert.pem, key.pem, and env, which holds the cluster's
endpoints: systemd reads env with EnvironmentFile=, a shell with ". env". A
second run with --role replaces the roles of NAME; without --role they are kept.`,
		Example: `  agent cert issue web --role app/:rw --role config/:r --for www-data
  agent cert issue patroni --gateway --role /service/:rw --for postgres
  agent cert issue laptop --role app/:r --out laptop --profile lab.yaml`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Name = args[0]
			if err := o.check(); err != nil {
				return err
			}
			return a.issue(cmd.Context(), o)
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.roles, "role", nil,
		"`PREFIX:rw`, :r or :w: access to the keys with this prefix (app/* means app/); may be repeated")
	flags.StringVar(&o.account, "for", "", "the `USER` that runs the application on this board")
	flags.StringVar(&o.Dir, "out", "", "`DIR` that the files are written to, for another machine; - for a tar archive")
	flags.IntVar(&o.Days, "days", 0, "with --out: days until the certificate expires (default: never)")
	flags.BoolVar(&o.Gateway, "gateway", false, "for clients that speak JSON over HTTP, such as Patroni and APISIX")
	return cmd
}

// check reads the roles and says what is wrong, before anything is touched.
func (o *certificateOrder) check() error {
	if err := control.CheckApplication(o.Name); err != nil {
		return exit.Usage(`choose the application's own name, such as "web"`, "%w", err)
	}
	switch {
	case (o.account == "") == (o.Dir == ""):
		return exit.Usage("--for USER is for an application on this board, --out DIR for another machine",
			"give either --for or --out")
	case o.Days < 0 || o.Days > 0 && o.Dir == "":
		return exit.Usage("leave it out: the agent renews what it keeps, and \"agent cert revoke\" ends it",
			"--days %d: must be above 0, and goes with --out", o.Days)
	}
	o.Grants = nil
	for _, role := range o.roles {
		g, err := parseGrant(role)
		if err != nil {
			return err
		}
		o.Grants = append(o.Grants, g)
	}
	return nil
}

// parseGrant reads PREFIX:rw. The prefix may hold colons. One * at its end is dropped, because "agent access list"
// shows the prefix app/ as app/*.
func parseGrant(role string) (control.Grant, error) {
	i := strings.LastIndex(role, ":")
	// The order travels as JSON, which would replace other bytes, and so grant another prefix.
	if may := role[i+1:]; i >= 0 && utf8.ValidString(role) && slices.Contains([]string{"r", "w", "rw"}, may) {
		return control.Grant{Prefix: strings.TrimSuffix(role[:i], "*"), Read: may != "w", Write: may != "r"}, nil
	}
	return control.Grant{}, exit.Usage("such as app/:rw; \":r\" alone is for all keys",
		"--role %q: accepted: the beginning of the keys in UTF-8, then :r, :w or :rw", role)
}

func (a *app) issue(ctx context.Context, o certificateOrder) error {
	made, stream, notes := false, o.Dir == standardStream, a.stdout
	var err error
	if stream {
		o.Dir, notes = ".", a.stderr
	} else if o.Dir != "" {
		if o.Dir, err = filepath.Abs(o.Dir); err != nil {
			return err
		}
		if err := applications.CheckOut(o.Dir); err != nil {
			return exit.Usage("choose another directory, or remove that file", "%w", err)
		}
	} else if made, err = applications.MakeRoom(a.global.stateDir, o.Name, o.account); err != nil {
		return err
	}
	out, err := a.client().IssueCertificate(ctx, o.Application)
	if err != nil {
		if made {
			// Whatever the agent wrote in it keeps it.
			_ = os.Remove(applications.Room(a.global.stateDir, o.Name))
		}
		return err
	}
	where := "is in " + quote.Text(out.Dir)
	switch {
	case stream:
		where = "went to standard output; use its env from the directory that holds the files"
		err = a.certificateToStdout(ctx, out.Files)
	case o.Dir != "":
		err = a.certificateToDir(o.Dir, out.Files)
	default:
		where += "; the group of " + o.account + " can read it, and this board renews it"
	}
	if err != nil {
		return fmt.Errorf("%w; run the command again. \"agent cert revoke %s\" would end the lost certificate, but also "+
			"all others of %[2]s", err, o.Name)
	}
	fmt.Fprintf(notes, "%s: the certificate %s\n", o.Name, where)
	if fleet := a.laptop.fleet; fleet != nil && o.Days > 0 {
		if clock := fleet.Clock(); a.now().Sub(clock).Abs() > 24*time.Hour {
			fmt.Fprintf(a.stderr, "agent: warning: --days counts from %s, by the board's clock; if that is not today, "+
				"set the clock and issue the certificate again\n", clock.Format(time.DateOnly))
		}
	} else if o.Days > 0 && a.service.clockUnset() {
		fmt.Fprintf(a.stderr, "agent: warning: no time server has set this board's clock, and --days counts from %s; "+
			"if that is not today, set the clock and issue the certificate again\n", a.now().Format(time.DateOnly))
	}
	if !out.Controlled {
		fmt.Fprintln(notes, "Access control is off: this certificate may read and write everything "+
			"until "+a.reader().Quoted("agent access on")+".")
	}
	return nil
}

func (a *app) certListVerb() *cobra.Command {
	return listVerb(a, &cobra.Command{
		Use:   "list",
		Short: "List the certificates issued to applications",
	}, (*control.Client).Certificates, func(list []control.Certificate) error {
		if len(list) == 0 {
			fmt.Fprintln(a.stdout, "no certificate was issued to an application; "+
				`"agent cert issue --help" tells how`)
			return nil
		}
		t := output.NewTable(a.stdout)
		fmt.Fprintln(t, "NAME\tISSUED\tBY\tSTATE\tSERIAL")
		for _, c := range printable(list) {
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", c.Name, c.Issued.In(a.now().Location()).Format(time.DateTime),
				c.Board, certificateWords(c, a.now()), c.Serial)
		}
		return t.Flush()
	})
}

// certificateWords says what a certificate is good for now.
func certificateWords(c control.Certificate, now time.Time) string {
	switch {
	case c.Revoked:
		return "revoked"
	case c.Ended:
		return "ended with the former secret"
	case c.Until != nil && c.Until.Before(now):
		return "ended " + c.Until.Format(time.DateOnly)
	case c.Former:
		return "ends with the former secret"
	case c.Until != nil:
		return "valid until " + c.Until.Format(time.DateOnly)
	case c.Kept:
		return "valid, kept there"
	}
	return "valid"
}

func (a *app) certRevokeVerb() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke NAME",
		Short: "Revoke the certificates of NAME on all boards, and remove its etcd user",
		Long: `Every member refuses the certificates from now on and ends the connections that
were made with them. Other clients are not affected, except that those using
JSON over HTTP must reconnect. A board that is off refuses the certificates as
soon as it is back and reaches another board. The command fails if a board may
still accept them.`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			out, err := a.client().RevokeCertificates(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			fmt.Fprintf(a.stdout, "%s: %s revoked\n", quote.Text(args[0]),
				output.Count(out.Certificates, "certificate"))
			if len(out.Unconfirmed) > 0 {
				f := exit.Fail("these boards have not confirmed that they refuse "+
					"it: "+strings.Join(out.Unconfirmed, ", "),
					problem.Hint(`run it again; "agent doctor" tells what is wrong with them`))
				if len(out.Older) > 0 {
					f.Hint = problem.Note("an older version of Muster, which still accepts the certificate, is on " +
						strings.Join(out.Older, ", ") + "; upgrade there, then run this again")
				}
				return f
			}
			return nil
		},
	}
}
