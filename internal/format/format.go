// Package format reads and writes the format version of a JSON file or message, so that an agent can recognize what a
// newer version has written. docs/dev/formats.md lists the formats and the rules for changing them.
package format

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// Message is the newest format of JSON messages between boards that this version reads, and the one that it sends.
const Message = 1

// ErrNewer reports a file or a message whose format is newer than this version knows.
var ErrNewer = errors.New("written by a newer version of Muster")

// Key returns the key "format" with the value n, and the comma that follows it.
func Key(n uint64) []byte { return fmt.Appendf(nil, `"format":%d,`, n) }

// Of returns the value of the key "format" of a JSON object; 0 if there is none.
func Of(text []byte) uint64 {
	var head struct {
		Format uint64 `json:"format"`
	}
	if json.Unmarshal(text, &head) != nil {
		return 0
	}
	return head.Format
}

// Newer returns an error that wraps ErrNewer and names both formats.
func Newer(found, known uint64) error {
	return fmt.Errorf("%w (format %d, but this version only reads up to format %d)", ErrNewer, found, known)
}

// Stamp adds the format to a message, which is a JSON object with at least one key.
func Stamp(message []byte) []byte {
	return slices.Concat([]byte("{"), Key(Message), bytes.TrimPrefix(message, []byte("{")))
}

// CheckMessage returns an error that wraps ErrNewer if a message has a newer format, else nil.
func CheckMessage(message []byte) error {
	if n := Of(message); n > Message {
		return Newer(n, Message)
	}
	return nil
}
