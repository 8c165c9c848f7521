package format

import (
	"bytes"
	"slices"
)

// Message is the newest format of JSON messages between boards that this version reads, and the one that it sends.
const Message = 1

// Stamp adds the format to a message, which is a JSON object with at least one key.
func Stamp(message []byte) []byte {
	return slices.Concat([]byte("{"), formatKey(Message), bytes.TrimPrefix(message, []byte("{")))
}

// CheckMessage returns an error that wraps ErrNewer if a message has a newer format, else nil.
func CheckMessage(message []byte) error {
	if n := versionOf(message); n > Message {
		return newer(n, Message)
	}
	return nil
}
