package postgresql

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"muster/agent/postgresql/decision"
)

const (
	contentsQuery = `SELECT json_build_object(
	'replica', pg_is_in_recovery(),
	'version', current_setting('server_version_num')::int / 10000,
	'loading', ` + isLoading + `,
	'loader', ` + loaderRuns + `,
	'databases', (SELECT json_agg(datname ORDER BY datname) FROM pg_database
		WHERE datname NOT IN ('postgres', 'template0', 'template1')))`

	// What initdb creates has lower numbers.
	firstOwnOID = "16384"
	tableQuery  = `SELECT relname FROM pg_class WHERE oid >= ` + firstOwnOID + ` AND relkind IN ('r', 'p', 'm', 'f')
		AND relpersistence <> 't' UNION ALL SELECT 'pg_largeobject' FROM pg_largeobject_metadata LIMIT 1`
	isUsedQuery = `SELECT EXISTS (SELECT FROM pg_depend WHERE objid >= ` + firstOwnOID + `)
		OR EXISTS (SELECT FROM pg_namespace WHERE oid >= ` + firstOwnOID + `) OR EXISTS (SELECT FROM pg_largeobject_metadata)`
)

// readContents fails if it cannot look into a database, because that may have tables.
func readContents(ctx context.Context, primary target) (decision.Contents, error) {
	ctx, cancel := context.WithTimeout(ctx, 12*queryTimeout)
	defer cancel()
	conn, err := primary.connect(ctx, "postgres", "")
	if err != nil {
		return decision.Contents{}, err
	}
	defer conn.Close(ctx)
	contents, err := queryJSON[decision.Contents](ctx, conn, contentsQuery)
	if err == nil && contents.Replica {
		err = errors.New("PostgreSQL is changing its primary")
	}
	if err != nil || contents.Loading {
		return contents, err
	}
	for _, database := range append([]string{"postgres", "template1"}, contents.Databases...) {
		table, err := primary.ask(ctx, database, tableQuery)
		if err != nil {
			return contents, err
		}
		if table != "" {
			contents.Table = fmt.Sprintf("%q in the database %q", table, database)
			return contents, nil
		}
	}
	for _, database := range []string{"postgres", "template1"} {
		used, err := primary.ask(ctx, database, isUsedQuery)
		if err != nil {
			return contents, err
		}
		if used == "t" {
			contents.Databases = append(contents.Databases, database)
		}
	}
	return contents, nil
}

func (t target) ask(ctx context.Context, database, statement string) (string, error) {
	conn, err := t.connect(ctx, database, "")
	if err != nil {
		return "", err
	}
	defer conn.Close(ctx)
	return query(ctx, conn, statement)
}

func quoteName(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }

// clear leaves only the databases that initdb creates, with nothing in them. Roles stay, and the dump alters them.
func (l *loader) clear(ctx context.Context) error {
	contents, err := queryJSON[decision.Contents](ctx, l.conn, contentsQuery)
	if err != nil {
		return err
	}
	for _, database := range append([]string{"postgres"}, contents.Databases...) {
		if err := l.dropSubscriptions(ctx, database); err != nil {
			return err
		}
	}
	for _, database := range contents.Databases {
		if err := dropDatabase(ctx, l.conn, database); err != nil {
			return err
		}
	}
	if used, err := l.ask(ctx, "postgres", isUsedQuery); err != nil {
		return err
	} else if used == "t" {
		if err := renew(ctx, l.conn, "postgres"); err != nil {
			return err
		}
	}
	if used, err := l.run(ctx, isUsedQuery); err != nil || used != "t" {
		return err
	}
	conn, err := l.connect(ctx, "postgres", loaderSettings)
	if err != nil {
		return err
	}
	defer conn.Close(ctx)
	l.unlock()
	if err := renew(ctx, conn, "template1"); err != nil {
		return err
	}
	return l.lock(ctx)
}

// dropSubscriptions leaves their slots on the publishers, which the dump's subscriptions name again.
func (l *loader) dropSubscriptions(ctx context.Context, database string) error {
	statements, err := l.run(ctx, `SELECT string_agg(format('ALTER SUBSCRIPTION %1$I DISABLE;
		ALTER SUBSCRIPTION %1$I SET (slot_name = NONE); DROP SUBSCRIPTION %1$I;', subname), '')
		FROM pg_subscription JOIN pg_database d ON d.oid = subdbid WHERE datname = E`+quoteSetting(database))
	if err != nil || statements == "" {
		return err
	}
	_, err = l.ask(ctx, database, "BEGIN READ WRITE; SET synchronous_commit = off; "+statements+" COMMIT")
	return err
}

// dropDatabase also works for one whose removal was interrupted, which cannot be altered any more.
func dropDatabase(ctx context.Context, conn *pgconn.PgConn, database string) error {
	_, _ = query(ctx, conn, "ALTER DATABASE "+quoteName(database)+" IS_TEMPLATE false")
	_, err := query(ctx, conn, "DROP DATABASE "+quoteName(database)+" WITH (FORCE)")
	return err
}

// renew replaces one of initdb's databases with an empty one. It exchanges them in one transaction, because Patroni could
// not work if a power cut left the server without the database postgres.
func renew(ctx context.Context, conn *pgconn.PgConn, database string) (err error) {
	if _, err := query(ctx, conn, fmt.Sprintf("CREATE DATABASE muster_new TEMPLATE template0 IS_TEMPLATE %t",
		database == "template1")); err != nil {
		return err
	}
	for range 10 { // a client may connect again before the first rename
		if _, err = query(ctx, conn, fmt.Sprintf(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '%[1]s';
			ALTER DATABASE %[1]s RENAME TO muster_old; ALTER DATABASE muster_new RENAME TO %[1]s`, database)); err == nil {
			return dropDatabase(ctx, conn, "muster_old")
		}
	}
	return err
}
