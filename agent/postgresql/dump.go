package postgresql

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/klauspost/compress/gzip"

	"muster/agent/dumps"
	"muster/agent/postgresql/decision"
	"muster/internal/linux"
)

// pieceSize is how much of a dump is synced at a time. Syncing a whole dump at once would stop etcd's writes on a slow
// card, and Patroni would demote the primary. Many small synced writes would wear the card.
const pieceSize = 256 << 10

var errTooLarge = errors.New("the dump is too large")

// dump is one that has not begun yet.
type dump struct {
	dumps.Header
	replica    bool
	properties string                      // see propertiesQuery
	command    func(context.Context) *tool // prints the SQL
}

const dumpQuery = `SELECT json_build_object(
	'identifier', (pg_control_system()).system_identifier::text,
	'replica', pg_is_in_recovery(),
	'loading', ` + isLoading + `,
	'position', CASE WHEN pg_is_in_recovery() THEN json_build_object(
			'timeline', greatest((pg_control_checkpoint()).timeline_id, (SELECT received_tli FROM pg_stat_wal_receiver)),
			'end', pg_last_wal_replay_lsn() - '0/0')
		ELSE json_build_object(
			'timeline', ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int,
			'end', pg_current_wal_lsn() - '0/0') END)`

// prepareDump fails if a server's data would make a misleading backup. origin is that of [decision.Fleet].
func prepareDump(ctx context.Context, from target, origin json.RawMessage) (d dump, err error) {
	conn, err := from.connect(ctx, "postgres", "")
	if err != nil {
		return d, err
	}
	defer conn.Close(ctx)
	asking, cancel := context.WithTimeout(ctx, 6*queryTimeout)
	defer cancel()
	server, err := queryJSON[decision.Server](asking, conn, dumpQuery)
	switch {
	case err != nil:
		return d, err
	case server.Loading:
		return d, errors.New("the database is incomplete, because the load of a dump has not finished")
	case server.Replica && isFarBehind(ctx):
		return d, errors.New("PostgreSQL on this board is far behind the primary")
	}
	d = dump{Database: server.Identifier, Taken: time.Now().UTC().Truncate(time.Second), Position: server.Position,
		replica: server.Replica}
	if d.properties, err = query(asking, conn, propertiesQuery); err != nil {
		return d, err
	}
	d.command = func(ctx context.Context) *tool { return from.tool(ctx, "pg_dumpall", "", "--lock-wait-timeout=10min") }
	_ = json.Unmarshal(origin, &d.Origin) // there is none until the agent has spoken
	return d, nil
}

func queryJSON[T decision.Server | decision.Contents](ctx context.Context, conn *pgconn.PgConn, statement string) (value T, err error) {
	text, err := query(ctx, conn, statement)
	if err != nil {
		return value, err
	}
	return value, json.Unmarshal([]byte(text), &value)
}

// isFarBehind keeps the dump of an outdated replica from looking like today's data.
func isFarBehind(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Second)
	defer cancel()
	request, _ := http.NewRequestWithContext(ctx, http.MethodOptions, "http://127.0.0.1:"+apiPort+"/read-only?lag=100MB", nil)
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return false // without Patroni, any dump is better than none
	}
	response.Body.Close()
	return response.StatusCode == http.StatusServiceUnavailable
}

// write writes the compressed dump. After a failure it leaves out gzip's ending, so that nobody takes it for whole.
func (d dump) write(ctx context.Context, to io.Writer) (hasRows bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, dumpLimit)
	defer cancel()
	cmd := d.command(ctx)
	sql, err := cmd.StdoutPipe()
	if err != nil {
		return false, err
	}
	if err := cmd.Start(); err != nil {
		return false, err
	}
	// A pg_dump that cannot reach its server would keep the pipe open.
	defer context.AfterFunc(ctx, func() { sql.Close() })()
	compressed := gzip.NewWriter(to)
	hasRows, err = filterDump(compressed, io.MultiReader(strings.NewReader(d.String()), sql), nil, d.properties)
	if err != nil {
		cancel()
		_ = cmd.Wait() // it was ended on purpose
		return false, err
	}
	if err := cmd.wait(); err != nil {
		return false, err
	}
	return hasRows, compressed.Close()
}

// save writes the dump to a new file, in at most limit bytes.
func (d dump) save(ctx context.Context, path string, limit int64) (hasRows bool, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return false, err
	}
	defer file.Close()
	pieces := inPieces(file, func() error { return linux.SyncData(file) }, limit)
	if hasRows, err = d.write(ctx, pieces); err != nil {
		return false, err
	}
	return hasRows, errors.Join(pieces.Flush(), file.Close())
}

// inPieces returns a writer that syncs each piece, and fails once the room is used up.
func inPieces(to io.Writer, sync func() error, room int64) *bufio.Writer {
	return bufio.NewWriterSize(&pieceWriter{to, sync, room}, pieceSize)
}

type pieceWriter struct {
	to   io.Writer
	sync func() error
	room int64
}

func (w *pieceWriter) Write(data []byte) (int, error) {
	if w.room -= int64(len(data)); w.room < 0 {
		return 0, errTooLarge
	}
	for piece := range slices.Chunk(data, pieceSize) {
		_, err := w.to.Write(piece)
		if err := errors.Join(err, w.sync()); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

// ownRoles matches the statements about the two roles for which a new fleet generates its own passwords, and
// about the temporary one.
var ownRoles = regexp.MustCompile(`^(CREATE|ALTER) ROLE ((postgres|replicator)(;| WITH )|` + repairRole + `[; ])`)

// filterDump copies pg_dumpall's output without those statements, and reports whether any table has a row. It
// also leaves out the creation of the existing roles, whose names are quoted as in SQL, and adds statements after the roles.
func filterDump(to io.Writer, from io.Reader, existing []string, added string) (hasRows bool, err error) {
	lines := bufio.NewReaderSize(from, 64<<10)
	inRoles, inCopy, atStart := true, false, true
	isLeftOut := func(line []byte) bool {
		return ownRoles.Match(line) ||
			slices.ContainsFunc(existing, func(role string) bool { return string(line) == "CREATE ROLE "+role+";\n" })
	}
	for !hasRows {
		line, err := lines.ReadSlice('\n')
		if err != nil && err != io.EOF && err != bufio.ErrBufferFull {
			return false, err
		}
		if inRoles && atStart && bytes.HasPrefix(line, []byte(`\connect `)) {
			inRoles = false
			line = append([]byte(added), line...)
		}
		if !inRoles || !atStart || !isLeftOut(line) {
			if _, err := to.Write(line); err != nil {
				return false, err
			}
		}
		if err == io.EOF {
			return false, nil
		}
		hasRows = inCopy && string(line) != "\\.\n"
		inCopy = bytes.HasSuffix(line, []byte(" FROM stdin;\n"))
		atStart = err == nil
	}
	_, err = lines.WriteTo(to)
	return true, err
}
