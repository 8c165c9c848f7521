package dumps

import (
	"bytes"
	"compress/flate"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/gzip"
)

var (
	// ErrNoDump says that a file does not begin like pg_dumpall's output.
	ErrNoDump = errors.New("not a dump of all PostgreSQL databases")
	// ErrDamaged says that a dump is not what was written. An error in reading the file does not prove that.
	ErrDamaged = errors.New("the dump is damaged or incomplete")
)

// ending is what pg_dumpall prints last, and only after it has succeeded.
const ending = "\n--\n-- PostgreSQL database cluster dump complete\n--"

// Verify reads a whole dump, and returns its header and the SHA-256 of the file.
func Verify(file io.Reader) (h Header, checksum string, err error) {
	sum := sha256.New()
	h, sql, err := Open(io.TeeReader(file, sum))
	if err != nil {
		return h, "", err
	}
	var last tail
	if _, err := io.Copy(&last, sql); err != nil {
		return h, "", damaged(err)
	}
	// gzip's checksum is not enough, because a pipeline compresses whatever a pg_dumpall that fails has printed.
	if !bytes.HasSuffix(bytes.TrimSpace(last), []byte(ending)) {
		return h, "", fmt.Errorf("%w: it ends before pg_dumpall's last line", ErrDamaged)
	}
	return h, hex.EncodeToString(sum.Sum(nil)), nil
}

// tail keeps the last bytes, with room for the ending and some empty lines.
type tail []byte

const tailSize = 256

func (t *tail) Write(data []byte) (int, error) {
	all := append(*t, data[max(len(data)-tailSize, 0):]...)
	*t = bytes.Clone(all[max(len(all)-tailSize, 0):])
	return len(data), nil
}

// damaged adds ErrDamaged to an error of the decompression.
func damaged(err error) error {
	_, corrupt := errors.AsType[flate.CorruptInputError](err)
	if corrupt || err == io.ErrUnexpectedEOF || err == gzip.ErrChecksum || err == gzip.ErrHeader {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return err
}
