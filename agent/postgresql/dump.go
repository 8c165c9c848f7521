package postgresql

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"

	"github.com/klauspost/compress/gzip"

	"muster/internal/linux"
	"muster/internal/quote"
)

const (
	dumpHeader = "-- Database system identifier: "
	// pieceSize is how much of a dump is synced at a time. Syncing a whole dump at once would stop etcd's writes on a slow
	// card, and Patroni would demote the primary. Many small synced writes would wear the card.
	pieceSize = 256 << 10
)

var errTooLarge = errors.New("the dump is too large")

// writeDump runs a command that prints SQL, and writes that to a new file, compressed and in at most limit bytes.
func writeDump(ctx context.Context, command []string, database, path string, limit int64) (hasRows bool, err error) {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640)
	if err != nil {
		return false, err
	}
	defer file.Close()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	cmd.WaitDelay = queryTimeout
	sql, err := cmd.StdoutPipe()
	if err != nil {
		return false, err
	}
	if err := cmd.Start(); err != nil {
		return false, err
	}
	pieces := inPieces(file, func() error { return linux.SyncData(file) }, limit)
	compressed := gzip.NewWriter(pieces)
	hasRows, err = filterDump(compressed, io.MultiReader(strings.NewReader(dumpHeader+database+"\n"), sql))
	if err != nil {
		cancel()
		_ = cmd.Wait() // it was ended on purpose
		return false, err
	}
	if err := cmd.Wait(); err != nil {
		return false, fmt.Errorf("%w: %s", err, quote.Cut(strings.Join(strings.Fields(complaints.String()), " "), 300))
	}
	return hasRows, errors.Join(compressed.Close(), pieces.Flush(), file.Close())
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

// filterDump copies pg_dumpall's output without those statements, and reports whether any table has a row.
func filterDump(to io.Writer, from io.Reader) (hasRows bool, err error) {
	lines := bufio.NewReaderSize(from, 64<<10)
	inRoles, inCopy, atStart := true, false, true
	for !hasRows {
		line, err := lines.ReadSlice('\n')
		if err != nil && err != io.EOF && err != bufio.ErrBufferFull {
			return false, err
		}
		inRoles = inRoles && !(atStart && bytes.HasPrefix(line, []byte(`\connect `)))
		if !inRoles || !atStart || !ownRoles.Match(line) {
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
