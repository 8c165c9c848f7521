package postgresql

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"muster/agent/postgresql/decision"
	"muster/internal/quote"
)

// target is a server that the service dumps or loads, as its superuser.
type target struct {
	config   *config
	settings string // in libpq's form
}

func localTarget(c *config) target {
	return target{c, "host=" + socketDir + " port=" + sqlPort + " user=postgres"}
}

// primaryTarget returns the zero value if the primary is not known.
func primaryTarget(c *config, keys *decision.Keys) target {
	if keys == nil || keys.Leader() == "" {
		return target{}
	}
	if keys.Leader() == c.Name {
		return localTarget(c)
	}
	address, err := url.Parse(keys.Member(keys.Leader()).URL)
	if err != nil || !plainHost.MatchString(address.Host) {
		return target{}
	}
	settings := "host=" + address.Hostname() + " port=" + address.Port() + " user=postgres"
	if c.facts().Verifies {
		settings += " sslmode=require channel_binding=require"
	}
	return target{c, settings}
}

func (t target) password() string { return t.config.PostgreSQL.Logins.Superuser.Password }

// connect adds further settings. It allows for a server that is busy with a load.
func (t target) connect(ctx context.Context, database, settings string) (*pgconn.PgConn, error) {
	if t.config == nil {
		return nil, errors.New("PostgreSQL has no primary that this board knows of")
	}
	ctx, cancel := context.WithTimeout(ctx, 3*queryTimeout)
	defer cancel()
	return connect(ctx, t.settings+" dbname="+quoteSetting(database)+" "+settings, t.password())
}

// quoteSetting quotes for libpq, and also for SQL's strings with the prefix E.
func quoteSetting(value string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(value) + "'"
}

// tool is one of PostgreSQL's client programs.
type tool struct {
	*exec.Cmd
	complaints strings.Builder
}

// tool runs a program at the lowest priority, so that etcd and the database's clients come first. It gives up on a server
// that has been silent for a minute.
func (t target) tool(ctx context.Context, name, settings string, args ...string) *tool {
	settings = t.settings + " connect_timeout=30 keepalives_idle=30 keepalives_interval=10 keepalives_count=3 " + settings
	run := newTool(ctx, "nice", append([]string{"-n", "19", t.config.program(name), "--no-password", "--dbname=" + settings}, args...)...)
	run.Env = append(run.Environ(), "PGPASSWORD="+t.password())
	return run
}

func newTool(ctx context.Context, name string, args ...string) *tool {
	t := &tool{Cmd: exec.CommandContext(ctx, name, args...)}
	t.Stderr = &t.complaints
	// pg_dump then cancels its statement, which may be waiting for a lock. pg_dumpall does not pass the signal on to it.
	t.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	t.Cancel = func() error { return syscall.Kill(-t.Process.Pid, syscall.SIGINT) }
	t.WaitDelay = time.Second
	return t
}

// firstError skips the notices before it.
var firstError = regexp.MustCompile(`(?m)^.*\b(?:ERROR|FATAL|error):(?s:.*)`)

// wait returns the program's own words for a failure.
func (t *tool) wait() error {
	err := t.Wait()
	if err == nil || t.complaints.Len() == 0 {
		return err
	}
	words := cmp.Or(firstError.FindString(t.complaints.String()), t.complaints.String())
	return errors.New(quote.Cut(strings.Join(strings.Fields(words), " "), 300))
}
