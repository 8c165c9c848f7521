package secrets

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"muster/agent/applications"
	"muster/agent/control"
	"muster/cmd/agent/internal/cli"
	"muster/cmd/agent/internal/exit"
	"muster/cmd/agent/internal/output"
	"muster/internal/problem"
	"muster/internal/quote"
)

func (g *Group) certCommand() *cobra.Command {
	return cli.ParentCommand(&cobra.Command{
		Use:   "cert",
		Short: "Issue, list and revoke client certificates for applications",
		Long: `Each application gets its own certificate, and an etcd user with the same name.
It can use only the keys that you name with --role. These certificates give no
access to etcd's peer port.`,
		Example: `  agent cert issue web --role app/:rw --role config/:r --for www-data
  agent cert issue laptop --role app/:r --out laptop --days 90
  agent cert revoke laptop`,
	}, g.certIssueCommand(), g.certListCommand(), g.certRevokeCommand())
}

// issueOptions is what an owner says of a certificate.
type issueOptions struct {
	control.Application
	roles   []string
	account string // whom an application on this board runs as
	// These say that the command has --gateway or --days, whatever the value.
	namesGateway, namesDays bool
}

func (g *Group) certIssueCommand() *cobra.Command {
	var o issueOptions
	cmd := &cobra.Command{
		Use:   "issue NAME",
		Short: "Issue a certificate, and give its etcd user a role",
		Long: `Use --out DIR for an application on another computer. To renew the certificate,
for example after "agent rotate", run the same command again. It replaces the
files in DIR only if they hold this cluster's certificate for the same NAME.

Use --for USER, as root, for an application on this board. The files are written
to /var/lib/muster-certs/NAME, only that user can read them, and the agent
renews them automatically. USER is a name or a numeric ID. With UID:GID, the
whole group can read them.

The files are ca.pem, cert.pem, key.pem and env, which holds the cluster's
endpoints. systemd reads env with EnvironmentFile=, and a shell with
"set -a; . DIR/env; set +a". With --out, there is also fleet.json, which
"agent proxy" reads. If DIR is a single dash, the command writes a tar archive
to standard output instead. The paths in env are then relative to where you
unpack it.

A new application gets no keys unless you give --role. For all keys, use
--role '*:rw'. For an existing application, --role replaces the permissions that
it gave before.

When you issue a certificate again, with --for or into the same DIR, it keeps
every setting that you do not name: the permissions, the number of days, and
--gateway. To switch that off, give --gateway=false.`,
		Example: `  # Read and write the keys below app/, from another computer:
  agent cert issue web --role app/:rw --out web
  # Also read config/, as the Linux user www-data on this board:
  agent cert issue web --role app/:rw --role config/:r --for www-data
  # For a client that uses etcd's JSON gateway instead of gRPC:
  agent cert issue patroni --gateway --role /service/:rw --for postgres`,
		Args: cli.WithUsage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			o.Name = args[0]
			o.namesGateway, o.namesDays = cmd.Flags().Changed("gateway"), cmd.Flags().Changed("days")
			if err := o.check(); err != nil {
				return err
			}
			return g.issue(cmd.Context(), o)
		},
	}
	flags := cmd.Flags()
	flags.StringArrayVar(&o.roles, "role", nil,
		"`PREFIX:rw`, :r or :w gives access to the keys with this prefix (app/* means app/); repeatable")
	flags.StringVar(&o.account, "for", "", "the `USER` that runs the application on this board")
	flags.StringVar(&o.Dir, "out", "", "write the files to `DIR`, for another computer (- writes a tar archive)")
	flags.IntVar(&o.Days, "days", 0, "with --out: days until the certificate expires (default: never)")
	flags.BoolVar(&o.Gateway, "gateway", false, "for clients that speak JSON over HTTP, such as Patroni and APISIX")
	return cmd
}

// check reads the roles and says what is wrong, before anything is touched.
func (o *issueOptions) check() error {
	if err := control.CheckApplication(o.Name); err != nil {
		return exit.Usage(`use the application's name, such as "web"`, "%w", err)
	}
	switch {
	case (o.account == "") == (o.Dir == ""):
		return exit.Usage("use --for USER for an application on this board, or --out DIR for another computer",
			"exactly one of --for and --out is required")
	case o.Days < 0 || o.Days > 0 && o.Dir == "":
		return exit.Usage(`leave --days out for a certificate that is valid until you run "agent cert revoke"`,
			"--days %d: must be greater than 0, and works only with --out", o.Days)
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
	prefix, may, _ := strings.CutLast(role, ":")
	// The request travels as JSON, which would replace other bytes, and so grant another prefix.
	if utf8.ValidString(role) && slices.Contains([]string{"r", "w", "rw"}, may) {
		return control.Grant{Prefix: strings.TrimSuffix(prefix, "*"), Read: may != "w", Write: may != "r"}, nil
	}
	return control.Grant{}, exit.Usage(`for example, app/:rw allows reading and writing keys below app/, and '*:r' `+
		"allows reading all keys",
		"--role %q: expected a key prefix in UTF-8, followed by :r, :w or :rw", role)
}

func (g *Group) issue(ctx context.Context, o issueOptions) error {
	made, stream, notes := false, o.Dir == cli.StandardStream, g.Stdout
	var err error
	if stream {
		o.Dir, notes = ".", g.Stderr
	} else if o.Dir != "" {
		if o.Dir, err = filepath.Abs(o.Dir); err != nil {
			return err
		}
		if err := g.checkCertificateDir(ctx, &o); err != nil {
			return err
		}
	} else if made, err = g.makeRoom(o); err != nil {
		return err
	} else if err := g.inheritFromRoom(&o); err != nil {
		return err
	}
	if o.Days > 0 {
		if err := g.checkBoardClock(ctx); err != nil {
			return err
		}
	}
	out, err := g.Client().Call(ctx, control.IssueCertificate, o.Application)
	if err != nil {
		if made {
			// Whatever the agent wrote in it keeps it.
			_ = os.Remove(applications.Room(g.Global.StateDir, o.Name))
		}
		return err
	}
	out.Files = applications.Received(o.Dir, out.Files)
	where := "was written to " + quote.Text(out.Dir)
	switch {
	case stream:
		where = "was written to standard output. Load its env file from the directory that you unpack it into"
		err = g.certificateToStdout(ctx, out.Files)
	case o.Dir != "":
		err = g.certificateToDir(o.Dir, out.Files)
	default:
		where += ". " + readers(o.account) + " can read it, and this board renews it automatically"
	}
	if err != nil {
		return fmt.Errorf("the certificate was issued, but not saved: %w. Fix that, and run the command again to get "+
			`a new one. The lost certificate stays valid unless you run "agent cert revoke %s", which also revokes `+
			"all other certificates of %[2]s", err, o.Name)
	}
	fmt.Fprintf(notes, "The certificate for %s %s.\n", o.Name, where)
	for _, line := range g.rightsText(o.Name, out.Rights) {
		fmt.Fprintln(notes, line)
	}
	return nil
}

// checkBoardClock refuses an expiry date that may count from a wrong day. Such a certificate would end early, perhaps
// as soon as the board's clock is set, and it would replace the files of one that works.
func (g *Group) checkBoardClock(ctx context.Context) error {
	if fleet := g.Laptop.Fleet; fleet != nil {
		if _, err := g.Client().Ask(ctx, control.GetCertificates); err != nil { // the answer carries the board's time
			return err
		}
		return checkExpiryClock(fleet.Clock(), g.Now())
	}
	if !g.ClockUnset() {
		return nil
	}
	return exit.Refuse(fmt.Sprintf("no certificate was issued, because its days would count from %s, and this board's "+
		"clock is not synchronized", g.Now().Format(time.DateOnly)), problem.ExpiryClockUnset.Remedy())
}

func checkExpiryClock(board, laptop time.Time) error {
	if laptop.Sub(board).Abs() <= 24*time.Hour {
		return nil
	}
	return exit.Refuse(fmt.Sprintf("no certificate was issued, because its days would count from %s, the date on the "+
		"board, while this computer has %s", board.Format(time.DateOnly), laptop.Format(time.DateOnly)),
		problem.ExpiryClock.Remedy())
}

// rightsText says where an application's rights differ from what its owner may expect.
func (g *Group) rightsText(name string, rights control.Rights) (lines []string) {
	reads, writes := grantText(control.User{Grants: rights.Removed})
	if reads != "-" {
		lines = append(lines, name+" has lost the permission to read: "+reads)
	}
	if writes != "-" {
		lines = append(lines, name+" has lost the permission to write: "+writes)
	}
	if rights.NoKeys {
		lines = append(lines, name+" has no role, so access control gives it no keys. To change that, run the "+
			"command again with --role PREFIX:rw, or with --role '*:rw' for all keys.")
	}
	switch {
	case rights.Pending:
		lines = append(lines, pendingText+" Until then, this certificate can read and write all keys.")
	case !rights.Controlled:
		lines = append(lines, "Access control is off, so this certificate can read and write all keys until you run "+
			g.Reader().Quoted("agent access on")+".")
	}
	return lines
}

// makeRoom prepares the directory of an application on this board. It looks up the user first, because a mistake there
// needs another hint than a failure of the board.
func (g *Group) makeRoom(o issueOptions) (made bool, err error) {
	reader, err := applications.ReaderOf(o.account)
	if err != nil {
		return false, exit.New(exit.Failed, fmt.Errorf("--for %q: %w", o.account, err),
			"give the name of a user on this board, a numeric user ID such as 65532, or UID:GID with two numbers")
	}
	return applications.MakeRoom(g.Global.StateDir, o.Name, reader)
}

// readers says who can read a certificate that was issued for account.
func readers(account string) string {
	if _, group, both := strings.Cut(account, ":"); both {
		return "The Linux group with the ID " + group
	}
	return "Only the Linux user " + strconv.Quote(account)
}

func (g *Group) certListCommand() *cobra.Command {
	return cli.ListCommand(g.App, &cobra.Command{
		Use:   "list",
		Short: "List the certificates issued to applications",
	}, control.GetCertificates, func(list []control.Certificate) error {
		if len(list) == 0 {
			fmt.Fprintln(g.Stdout, `No certificates have been issued to applications. See "agent cert issue --help".`)
			return nil
		}
		t := output.NewTable(g.Stdout)
		fmt.Fprintln(t, "NAME\tISSUED\tBY\tSTATE\tSERIAL")
		for _, c := range output.Escaped(list) {
			fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\n", c.Name, c.Issued.In(g.Now().Location()).Format(time.DateTime),
				c.Board, certificateState(c, g.Now()), c.Serial)
		}
		return t.Flush()
	})
}

// certificateState says what a certificate is good for now.
func certificateState(c control.Certificate, now time.Time) string {
	switch {
	case c.Revoked:
		return "revoked"
	case c.Ended:
		return "invalid since the secret changed"
	case c.Until != nil && c.Until.Before(now):
		return "expired " + c.Until.Format(time.DateOnly)
	case c.Former:
		return "valid until the secret rotation finishes"
	case c.Until != nil:
		return "valid until " + c.Until.Format(time.DateOnly)
	case c.Kept:
		return "valid, renewed automatically"
	}
	return "valid"
}

func (g *Group) certRevokeCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "revoke NAME",
		Short: "Revoke the certificates of NAME on all boards, and remove its etcd user",
		Long: `Every member rejects the certificates from now on, and closes the connections
that use them. Other clients are not affected, except that those using JSON over
HTTP must reconnect.

The command fails, and names the boards, unless every online board and every etcd
member has confirmed the revocation. A member that seems offline may only be cut
off, and still serve the certificate. It learns of the revocation as soon as it
reaches another board.`,
		Args: cli.WithUsage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			out, err := g.Client().Call(cmd.Context(), control.RevokeCertificates, args[0])
			if err != nil {
				return err
			}
			fmt.Fprintf(g.Stdout, "%s: %s revoked\n", quote.Text(args[0]),
				output.Count(out.Certificates, "certificate"))
			if len(out.Unconfirmed) > 0 {
				return exit.Fail(control.NotConfirmedText(out.Unconfirmed),
					problem.Hint(`they learn of it as soon as they reach another board. Check them with "agent doctor", `+
						"and then run this command again"))
			}
			return nil
		},
	}
}
