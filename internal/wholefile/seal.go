package wholefile

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/bits"

	"muster/internal/format"
)

// fileFormat is the newest file format that this version reads, and the one that it writes.
const fileFormat = 2

var (
	// ErrNewer reports that a file has a format that only a newer version reads. Such a file is not damaged, and must
	// not be replaced, moved or removed.
	ErrNewer = format.ErrNewer
	// ErrDamaged reports that a file is not what was written.
	ErrDamaged = errors.New("damaged")
)

const (
	// sumPrefix begins every sealed file. The checksum covers all that follows it.
	sumPrefix = `{"sum":"`
	// sumSize is the length of the checksum in hex digits: 64 bits of SHA-256.
	sumSize = 16
)

// Seal returns v, which must encode as a JSON object, on one line with a checksum and the format. old is the text that
// the result replaces, or nil. Keys of old that the type of v does not know are kept, unless old is damaged. The error
// wraps ErrNewer if old must not be replaced.
func Seal(v any, old []byte) ([]byte, error) {
	body, err := json.Marshal(v)
	if err != nil {
		return nil, err
	}
	keys := parseObject(body)
	if len(keys) == 0 {
		return nil, fmt.Errorf("internal error (a bug to report): %.20q is not a JSON object with keys", body)
	}
	if keys.has("sum") || keys.has("format") {
		return nil, fmt.Errorf(`internal error (a bug to report): %T uses one of the reserved keys "sum" and "format"`, v)
	}
	if old != nil {
		if body, err = keepUnknown(old, v, body); err != nil {
			return nil, err
		}
	}
	rest := append(format.Key(fileFormat), body[1:]...)
	return append([]byte(sumPrefix+sumOf(rest)+`",`), rest...), nil
}

// Unseal reads a file of this or an earlier format into v. The error wraps ErrNewer or ErrDamaged.
func Unseal(text []byte, v any) error {
	if err := Check(text); err != nil {
		return err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, text); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	// A stored file of format 1 has no checksum. It gets one with its next write.
	if bytes.HasPrefix(compact.Bytes(), []byte(sumPrefix)) && !sumFits(compact.Bytes()) {
		return fmt.Errorf("%w: its checksum does not match", ErrDamaged)
	}
	if err := json.Unmarshal(text, v); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil
}

// Check returns an error that wraps ErrNewer if a file has a newer format, else nil. The checksum need not fit: a newer
// format may compute it differently.
func Check(text []byte) error {
	if n := format.Of(text); n > fileFormat && !flipped(text, n) {
		return format.Newer(n, fileFormat)
	}
	return nil
}

// flipped reports whether a file of this format claims format n only because one bit of that number has flipped.
func flipped(text []byte, n uint64) bool {
	var compact bytes.Buffer
	return bits.OnesCount64(n^fileFormat) == 1 && json.Compact(&compact, text) == nil &&
		sumFits(bytes.Replace(compact.Bytes(), format.Key(n), format.Key(fileFormat), 1))
}

func sumFits(compact []byte) bool {
	rest, sealed := bytes.CutPrefix(compact, []byte(sumPrefix))
	return sealed && len(rest) >= sumSize+2 && string(rest[:sumSize]) == sumOf(rest[sumSize+2:])
}

func sumOf(body []byte) string {
	sum := sha256.Sum256(body)
	return hex.EncodeToString(sum[:sumSize/2])
}
