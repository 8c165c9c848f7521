package dumps

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"time"

	"github.com/klauspost/compress/gzip"

	"muster/agent/control"
	"muster/agent/postgresql/decision"
)

// Header says where a dump comes from. Dumps of 0.5.0 and 0.6.0 have only Database, and older ones have nothing.
type Header struct {
	Database string            `json:"-"`     // PostgreSQL's system identifier
	Taken    time.Time         `json:"taken"` // by the board's clock
	Position decision.Position `json:"position"`
	Origin   *control.Origin   `json:"origin,omitempty"`
	// Version is the major version of the server, which pg_dumpall itself records. It is 0 if that is unknown.
	Version int `json:"-"`
}

// The identifier has to stay in the first line, where the script copy-dump of earlier releases looks for it.
const (
	databaseComment = "-- Database system identifier: "
	detailsComment  = "-- Muster: "
)

// String returns the comments that go before pg_dumpall's output.
func (h Header) String() string {
	details, _ := json.Marshal(h) // all fields can be encoded
	return databaseComment + h.Database + "\n" + detailsComment + string(details) + "\n"
}

var (
	beginning = regexp.MustCompile(`^(?:` + databaseComment + `(\d*)\n)?(?:` + detailsComment + `(.*)\n)?` +
		`--\n-- PostgreSQL database cluster dump\n`)
	ofOneDatabase = regexp.MustCompile(`^(PGDMP|--\n-- PostgreSQL database dump\n)`)
	// An editor or a shell on Windows may also have changed the rows, so such a file is not repaired.
	ofWindows     = regexp.MustCompile(`^(\x{FEFF}--|\x{FFFD}{2}-\x00-|--[^\n]*\r\n)`)
	serverVersion = regexp.MustCompile(`\n-- Dumped from database version (\d+)`)
)

// headSize covers the roles, which come before the server's version.
const headSize = 256 << 10

// Open returns a dump's header, and all of its SQL. The file need not be compressed, because some browsers unpack
// what they download.
func Open(file io.Reader) (h Header, sql io.Reader, err error) {
	text := bufio.NewReaderSize(file, headSize)
	if magic, _ := text.Peek(2); string(magic) == "\x1f\x8b" {
		unpacked, err := gzip.NewReader(text)
		if err != nil {
			return h, nil, damaged(err)
		}
		text = bufio.NewReaderSize(unpacked, headSize)
	}
	head, err := text.Peek(headSize)
	found := beginning.FindSubmatch(head)
	switch {
	case ofOneDatabase.Match(head):
		return h, nil, fmt.Errorf("%w: it comes from pg_dump, and so has only one database and no roles", ErrNoDump)
	case ofWindows.Match(head):
		return h, nil, fmt.Errorf("%w: it was saved with a byte order mark or with Windows line endings", ErrNoDump)
	case found != nil && bytes.Contains(head, []byte("\n--\n-- Drop roles\n--\n")):
		return h, nil, fmt.Errorf("%w that Muster can load: it was made with --clean, and would drop the role postgres", ErrNoDump)
	case found == nil && (err == nil || err == io.EOF):
		return h, nil, ErrNoDump
	case err != nil && err != io.EOF:
		return h, nil, damaged(err)
	}
	if len(found[2]) > 0 && json.Unmarshal(found[2], &h) != nil {
		return Header{}, nil, ErrDamaged
	}
	h.Database = string(found[1])
	if version := serverVersion.FindSubmatch(head); version != nil {
		h.Version, _ = strconv.Atoi(string(version[1])) // an absurd one is unknown
	}
	return h, text, nil
}
