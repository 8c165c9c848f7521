package postgresql

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"muster/agent/dumps"
	"muster/agent/internal/wake"
	"muster/agent/postgresql/decision"
)

// A dump spans several databases, so no transaction can cover its load. Instead, the load begins by marking the whole
// server, and ends by removing the mark. The mark is in PostgreSQL's catalogue, so it follows the rows through power cuts
// and failovers. It makes the server read-only, and each board's service then admits only the superuser. So whatever a marked
// server has comes from the load, and the next load may discard it.
const (
	markLoading = "ALTER ROLE ALL SET muster.loading = on; ALTER ROLE ALL SET default_transaction_read_only = on"
	unmark      = "ALTER ROLE ALL RESET muster.loading; ALTER ROLE ALL RESET default_transaction_read_only"
	isLoading   = `EXISTS (SELECT FROM pg_db_role_setting WHERE setrole = 0 AND setdatabase = 0 AND 'muster.loading=on' = ANY (setconfig))`

	loaderName = "muster-load"
	loadLock   = "1836413812" // an advisory one
	lockHolder = `(SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND objid = ` + loadLock + ` AND granted)`
	loaderRuns = "EXISTS " + lockHolder

	// loaderSettings let the server notice a board that has lost its power, whose session would keep the lock. No commit
	// but the last has to be durable.
	loaderSettings = "application_name=" + loaderName + " options='-c default_transaction_read_only=off " +
		"-c synchronous_commit=off -c tcp_keepalives_idle=10 -c tcp_keepalives_interval=5 -c tcp_keepalives_count=3'"

	// stepLimit is for a statement of the service's own, which may wait for a checkpoint.
	stepLimit = 5 * time.Minute
)

// loader is one load.
type loader struct {
	target
	conn *pgconn.PgConn // to template1; it holds the lock
}

// load checks the primary again, because it may have changed since the owner was asked.
func load(ctx context.Context, primary target, file io.Reader) error {
	header, sql, err := dumps.Open(file)
	if err != nil {
		return err
	}
	l := &loader{target: primary}
	defer l.unlock()
	if err := l.lock(ctx); err != nil {
		return err
	}
	if err := l.begin(ctx, header.Version); err != nil {
		return err
	}
	if err := l.clear(ctx); err != nil {
		return fmt.Errorf("cannot empty the databases: %w", err)
	}
	if err := l.awaitRoom(ctx); err != nil {
		return err
	}
	if err := l.feed(ctx, sql); err != nil {
		// The service ends psql's session to save the disk, and the room is soon back.
		if refusing, _ := l.run(ctx, refusingQuery); refusing == "on" {
			return errNoRoom
		}
		return err
	}
	if _, err := l.run(ctx, "SET synchronous_commit = on; "+unmark); err != nil {
		return err
	}
	_ = l.awaitRules(ctx, false) // the load has finished either way
	return nil
}

const refusingQuery = "SELECT current_setting('muster.refusing', true)"

var errNoRoom = errors.New("the disk of the primary or of a replica is nearly full, so the boards have no room for this " +
	"dump. Free up space, or use larger SD cards")

// awaitRoom gives the boards the time to notice the room that an earlier load has given back.
func (l *loader) awaitRoom(ctx context.Context) error {
	for end := time.Now().Add(30 * time.Second); time.Now().Before(end); wake.Sleep(ctx, time.Second) {
		if refusing, err := l.run(ctx, refusingQuery); err != nil || refusing != "on" {
			return err
		}
	}
	return errNoRoom
}

// awaitRules waits until the primary's service has seen the mark, or that it is gone.
func (l *loader) awaitRules(ctx context.Context, closed bool) error {
	for end := time.Now().Add(time.Minute); time.Now().Before(end); wake.Sleep(ctx, 100*time.Millisecond) {
		// The service's own reload may still be to come.
		if done, err := l.run(ctx, fmt.Sprintf("SELECT pg_reload_conf() WHERE (%s) = %t", keepsClientsOut, closed)); err != nil || done == "t" {
			return err
		}
	}
	return errors.New("the service muster-postgresql on the primary has not begun to turn clients away")
}

// awaitLoad leaves a database with tables alone. It is the old one, whose board has returned in time.
func awaitLoad(ctx context.Context, primary target) error {
	if contents, err := readContents(ctx, primary); err != nil || contents.Table != "" {
		return err
	}
	_, err := primary.ask(ctx, "postgres", "SET synchronous_commit = local; "+markLoading)
	return err
}

func (l *loader) run(ctx context.Context, statements string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	return query(ctx, l.conn, statements)
}

func (l *loader) lock(ctx context.Context) (err error) {
	if l.conn, err = l.connect(ctx, "template1", loaderSettings); err != nil {
		return err
	}
	locked, err := l.run(ctx, "SELECT pg_try_advisory_lock("+loadLock+")")
	if err == nil && locked != "t" {
		return errors.New("another dump is being loaded")
	}
	return err
}

func (l *loader) unlock() {
	if l.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = l.conn.Close(ctx) // the server may be gone
	}
}

// begin marks the server.
func (l *loader) begin(ctx context.Context, version int) error {
	check := func(resumes bool) (decision.Contents, error) {
		contents, err := readContents(ctx, l.target)
		if err != nil {
			return contents, err
		}
		contents.Loader = false
		contents.Loading = contents.Loading && resumes
		if refusal := contents.Refusal(version); refusal.ID != "" {
			return contents, errors.New(refusal.Fault)
		}
		return contents, nil
	}
	before, err := check(true)
	if err != nil {
		return err
	}
	if _, err := l.run(ctx, markLoading); err != nil {
		return err
	}
	err = l.endSessions(ctx)
	if before.Loading {
		return err
	}
	if err == nil {
		_, err = check(false)
	}
	if err != nil { // nothing has been loaded, and a client may have created a table
		_, failed := l.run(ctx, unmark)
		return errors.Join(err, failed)
	}
	return nil
}

// endSessions ends those of all clients, and of a load that was interrupted. It leaves Patroni's and the service's.
func (l *loader) endSessions(ctx context.Context) error {
	if err := l.awaitRules(ctx, true); err != nil {
		return err
	}
	_, err := l.run(ctx, `SELECT pg_terminate_backend(pid, 30000) FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()
		AND (client_addr IS NOT NULL OR application_name <> 'muster' AND application_name NOT LIKE 'Patroni%')`)
	return err
}

// feed runs the SQL, and fails unless psql has read all of it.
func (l *loader) feed(ctx context.Context, sql io.Reader) error {
	roles, err := l.run(ctx, `SELECT string_agg(quote_ident(rolname), E'\n') FROM pg_roles`)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer l.watch(ctx, cancel)()
	// A terse error quotes neither a row nor a statement, which may have a password.
	psql := l.tool(ctx, "psql", "dbname=postgres "+loaderSettings, "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1",
		"--set=VERBOSITY=terse")
	input, err := psql.StdinPipe()
	if err != nil {
		return err
	}
	if err := psql.Start(); err != nil {
		return err
	}
	_, unread := filterDump(input, sql, strings.Split(roles, "\n"), "")
	input.Close()
	failed := psql.wait()
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case failed != nil:
		return failed
	}
	return unread
}

// watch ends the sessions that the load waits for, because a reader that is idle in its transaction would hold it up for
// ever. It ends the load if the primary does not answer, to which psql would keep sending for minutes.
func (l *loader) watch(ctx context.Context, end context.CancelCauseFunc) (stop func()) {
	watching, cancel := context.WithCancel(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		for wake.Sleep(watching, time.Second) {
			asking, cancel := context.WithTimeout(ctx, time.Minute)
			refusing, err := query(asking, l.conn, `SELECT pg_terminate_backend(unnest(pg_blocking_pids(pid))) FROM pg_stat_activity
				WHERE application_name = '`+loaderName+`' AND wait_event_type = 'Lock'; `+refusingQuery)
			cancel()
			if err != nil {
				end(fmt.Errorf("the connection to PostgreSQL's primary was lost: %w", err))
			} else if refusing == "on" {
				end(errNoRoom)
			}
		}
	}()
	return func() { cancel(); <-stopped }
}
