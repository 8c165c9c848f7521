package peer

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"muster/discovery"
	"muster/internal/format"
)

// ErrTooLarge reports a message that the receiver's transport would refuse.
var ErrTooLarge = errors.New("too large for gossip")

// Kind describes the messages of type M on the wire: JSON objects whose first key after the format tells their kind.
type Kind[M any] struct {
	// Key is that first key. If Value is set, the router writes both; otherwise Key is Field, or the first key of M.
	Key, Value string
	// Field is the key under which M lies. Without one, the keys of M are those of the message.
	Field string
	// Printable removes control characters from all strings that arrive, because they are shown on a terminal.
	Printable bool
	// Workers is how many messages are decoded and handled at a time beside the loop. With 0 the loop handles them.
	Workers int

	datagram bool
}

// Named returns the kind for a new message. Versions that do not know the name ignore the message.
func Named[M any](name string) Kind[M] { return Kind[M]{Key: "recall", Value: name, Field: name} }

// ByDatagram returns the kind for short messages to a board that streams may not reach. They may be lost.
func (k Kind[M]) ByDatagram() Kind[M] {
	k.datagram = true
	return k
}

func (k Kind[M]) tag() tag { return tag{k.Key, k.Value} }

func (k Kind[M]) encode(m M) ([]byte, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	var head []byte
	if k.Value != "" {
		head = fmt.Appendf(nil, "%q:%q", k.Key, k.Value)
	}
	if k.Field != "" {
		return message(head, field(k.Field, body))
	}
	return message(head, fieldsOf(body))
}

func (k Kind[M]) decode(payload []byte) (m M, err error) {
	if k.Field != "" {
		var fields map[string]json.RawMessage
		if err := json.Unmarshal(payload, &fields); err != nil {
			return m, err
		}
		payload = fields[k.Field]
	}
	if k.Printable {
		payload = readable(payload)
	}
	err = json.Unmarshal(payload, &m)
	return m, err
}

func field(key string, value []byte) []byte { return fmt.Appendf(nil, "%q:%s", key, value) }

func fieldsOf(object []byte) []byte { return object[1 : len(object)-1] }

// message joins fields to an object with its format.
func message(fields ...[]byte) ([]byte, error) {
	fields = slices.DeleteFunc(fields, func(f []byte) bool { return len(f) == 0 })
	payload := format.Stamp(fmt.Appendf(nil, "{%s}", bytes.Join(fields, []byte(","))))
	if len(payload) > discovery.MaxMessage {
		return nil, fmt.Errorf("a message of %d bytes is %w", len(payload), ErrTooLarge)
	}
	return payload, nil
}

// tag is a message's first key, with its value if that is a string.
type tag struct{ key, value string }

func (t tag) String() string { return t.key + "/" + t.value }

// tagOf reads only the beginning of a message in this version's format, because a piece of a package is long. The error
// wraps format.ErrNewer.
func tagOf(payload []byte) (tag, error) {
	if !bytes.HasPrefix(payload, format.Stamp(nil)) {
		if err := format.CheckMessage(payload); err != nil {
			return tag{}, err
		}
	}
	d := json.NewDecoder(bytes.NewReader(payload))
	text := func() string {
		token, _ := d.Token() // junk has no kind
		s, _ := token.(string)
		return s
	}
	text() // the brace
	if first := (tag{text(), text()}); first.key != "format" {
		return first, nil
	}
	return tag{text(), text()}, nil
}
