package postgresql

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"muster/agent/postgresql/decision"
)

const (
	socketDir = "/var/run/postgresql"
	// queryTimeout keeps a server that hangs from holding up the pass.
	queryTimeout = 5 * time.Second
)

// connect opens a connection with settings in libpq's form.
func connect(ctx context.Context, settings, password string) (*pgconn.PgConn, error) {
	config, err := pgconn.ParseConfig("dbname=postgres application_name=muster " + settings)
	if err != nil {
		return nil, err
	}
	config.Password = password
	return pgconn.ConnectConfig(ctx, config)
}

func connectLocally(ctx context.Context, settings, password string) (*pgconn.PgConn, error) {
	return connect(ctx, "host="+socketDir+" port="+sqlPort+" user=postgres "+settings, password)
}

// query returns the first value of the last statement.
func query(ctx context.Context, conn *pgconn.PgConn, statements string) (string, error) {
	results, err := conn.Exec(ctx, statements).ReadAll()
	if err != nil || len(results[len(results)-1].Rows) == 0 {
		return "", err
	}
	return string(results[len(results)-1].Rows[0][0]), nil
}

// server is the service's connection to this board's PostgreSQL.
type server struct {
	conn     *pgconn.PgConn
	password string // the superuser's
}

// run runs each text as a transaction of its own, and returns the value of the last.
func (s *server) run(ctx context.Context, limit time.Duration, texts ...string) (value string, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if s.conn == nil {
		// The service's own changes must neither be refused, nor wait for a replica, which may be an expelled board.
		s.conn, err = connectLocally(ctx, "default_transaction_read_only=off synchronous_commit=local", s.password)
		if err != nil {
			return "", err
		}
	}
	for _, text := range texts {
		if value, err = query(ctx, s.conn, text); err != nil {
			s.close()
			return "", err
		}
	}
	return value, nil
}

func (s *server) close() {
	if s.conn != nil {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = s.conn.Close(ctx) // the server may be gone
		s.conn = nil
	}
}

// A slot that has once exceeded its limit never keeps WAL again, even while its replica streams through it. While such a
// slot is in use, PostgreSQL calls it unreserved although it is within the limit.
const invalidSlots = `FROM pg_replication_slots WHERE slot_type = 'physical' AND
	(wal_status = 'lost' OR wal_status = 'unreserved' AND safe_wal_size > 0)`

const factsQuery = `SELECT json_build_object(
	'directory', current_setting('data_directory'),
	'identifier', (pg_control_system()).system_identifier::text,
	'replica', pg_is_in_recovery(),
	'streaming', EXISTS (SELECT FROM pg_stat_wal_receiver WHERE status = 'streaming'),
	'position', json_build_object(
		'timeline', greatest((pg_control_checkpoint()).timeline_id, (pg_control_recovery()).min_recovery_end_timeline),
		'end', greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) - '0/0'),
	'replayed', pg_last_wal_replay_lsn() - '0/0',
	'time', to_char(pg_last_xact_replay_timestamp(), 'Dy Mon DD HH24:MI:SS YYYY'),
	'replicas', (SELECT json_agg(json_build_object('member', application_name, 'synchronous', sync_state IN ('sync', 'quorum')))
		FROM pg_stat_replication WHERE state = 'streaming' AND application_name <> 'pg_basebackup'),
	'awaits_replica', current_setting('synchronous_standby_names') <> ''
		AND NOT EXISTS (SELECT FROM pg_stat_replication WHERE sync_state IN ('sync', 'quorum')),
	'invalid_slots', EXISTS (SELECT ` + invalidSlots + `),
	'refusing', current_setting('muster.refusing', true) = 'on',
	'loading', ` + isLoading + `,
	'loader', ` + loaderRuns + `,
	'repair_role', EXISTS (SELECT FROM pg_roles WHERE rolname = '` + repairRole + `'),
	'superuser', (SELECT rolpassword FROM pg_authid WHERE rolname = 'postgres'),
	'replicator', (SELECT rolpassword FROM pg_authid WHERE rolname = 'replicator'))`

type serverFacts struct {
	decision.Server
	Directory  string `json:"directory"`
	RepairRole bool   `json:"repair_role"`
	// These are the verifiers of the two roles' passwords.
	Superuser  string `json:"superuser"`
	Replicator string `json:"replicator"`
}

// facts fails while PostgreSQL accepts no connections, and for a server that the owner runs on another directory.
func (s *server) facts(ctx context.Context, data string) (f serverFacts, err error) {
	text, err := s.run(ctx, queryTimeout, factsQuery)
	if err != nil {
		return f, err
	}
	if err := json.Unmarshal([]byte(text), &f); err != nil {
		return f, err
	}
	if f.Directory != data {
		return f, errors.New("the server on port " + sqlPort + " runs on " + f.Directory)
	}
	return f, nil
}

// renewSlots also creates the new slots, because Patroni 3 would not notice that one is missing.
func (s *server) renewSlots(ctx context.Context) error {
	_, err := s.run(ctx, 2*queryTimeout, "SELECT pg_terminate_backend(active_pid, 5000) "+invalidSlots+" AND active;"+
		"SELECT pg_drop_replication_slot(slot_name), pg_create_physical_replication_slot(slot_name, true) "+invalidSlots)
	return err
}

// setRoles sends only the verifiers of the passwords, because a statement may end up in a log.
func (s *server) setRoles(ctx context.Context, p decision.Passwords) error {
	_, err := s.run(ctx, queryTimeout, fmt.Sprintf("ALTER ROLE postgres PASSWORD '%s'; ALTER ROLE replicator PASSWORD '%s'; %s",
		newVerifier(p.Superuser), newVerifier(p.Replicator), dropRepairRole))
	return err
}

func (s *server) endSessions(ctx context.Context) error {
	_, err := s.run(ctx, queryTimeout, `SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE usename IN ('postgres', 'replicator', '`+repairRole+`') AND client_addr IS NOT NULL`)
	return err
}

// primary is another board's PostgreSQL, which holds the primary's lock.
type primary struct {
	config     decision.Config
	host, port string
}

func (p primary) connect(ctx context.Context, login, password string) (*pgconn.PgConn, error) {
	settings := fmt.Sprintf("host=%s port=%s ", p.host, p.port)
	if p.config.Verifies {
		settings += "sslmode=require channel_binding=require "
	}
	return connect(ctx, settings+login, password)
}

// lineage logs in as a replica does. A primary with a full disk, or with another password for postgres, still allows that.
func (p primary) lineage(ctx context.Context) (*decision.Lineage, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	conn, err := p.connect(ctx, "user=replicator replication=true", p.config.Passwords.Replicator)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	if conn.ParameterStatus("in_hot_standby") == "on" {
		return nil, errors.New("the primary has not been promoted yet, so its history lacks the last line")
	}
	identifier, timeline, err := queryPair(ctx, conn, "IDENTIFY_SYSTEM")
	if err != nil {
		return nil, err
	}
	history := ""
	if timeline != "1" { // the first timeline has none
		if _, history, err = queryPair(ctx, conn, "TIMELINE_HISTORY "+timeline); err != nil {
			return nil, err
		}
	}
	return &decision.Lineage{Identifier: identifier, History: decision.History(history)}, nil
}

// queryPair returns the first two values of a replication command's only row.
func queryPair(ctx context.Context, conn *pgconn.PgConn, command string) (first, second string, err error) {
	results, err := conn.Exec(ctx, command).ReadAll()
	if err != nil {
		return "", "", err
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) < 2 {
		return "", "", errors.New("unexpected answer to " + command)
	}
	row := results[0].Rows[0]
	return string(row[0]), string(row[1]), nil
}

// source logs in as pg_rewind does.
func (p primary) source(ctx context.Context) (*decision.Source, error) {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	conn, err := p.connect(ctx, "user=postgres", p.config.Passwords.Superuser)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)
	text, err := query(ctx, conn, `SELECT json_build_object(
		'identifier', (pg_control_system()).system_identifier::text,
		'size', (SELECT sum(pg_database_size(oid)) FROM pg_database),
		'refusing', current_setting('muster.refusing', true) = 'on',
		'writable', current_setting('transaction_read_only') = 'off')`)
	if err != nil {
		return nil, err
	}
	source := new(decision.Source)
	return source, json.Unmarshal([]byte(text), source)
}

// plainHost matches an address from etcd that cannot add settings to a connection.
var plainHost = regexp.MustCompile(`^[\w.-]+:\d+$`)
