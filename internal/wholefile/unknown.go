package wholefile

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
)

// keepUnknown adds to next, the JSON form of v, the keys of the file old that the type of v does not know. It finds
// them by decoding old into that type and encoding it again: a key that does not survive is unknown.
func keepUnknown(old []byte, v any, next []byte) ([]byte, error) {
	decoded := reflect.New(reflect.TypeOf(v)).Interface()
	if err := Unseal(old, decoded); errors.Is(err, ErrDamaged) {
		return next, nil
	} else if err != nil {
		return nil, err
	}
	known, err := json.Marshal(decoded)
	if err != nil {
		return nil, err
	}
	var compact bytes.Buffer
	if err := json.Compact(&compact, old); err != nil {
		return nil, err
	}
	stored := slices.DeleteFunc(parseObject(compact.Bytes()),
		func(m member) bool { return m.key == "sum" || m.key == "format" })
	return merge(stored.encode(), known, next), nil
}

// merge returns next with the keys that stored has and known lacks, at any depth. All three are compact JSON; known is
// nil where this version read only zero values.
func merge(stored, known, next []byte) []byte {
	switch {
	case len(stored) == 0 || stored[0] != next[0] || bytes.Equal(stored, known):
		return next
	case next[0] == '{':
		return mergeObjects(parseObject(stored), parseObject(known), parseObject(next)).encode()
	case next[0] == '[':
		return encodeList(mergeLists(parseList(stored), parseList(known), parseList(next)))
	}
	return next
}

func mergeObjects(stored, known, next object) object {
	for i, m := range next {
		next[i].value = merge(stored.get(m.key), known.get(m.key), m.value)
	}
	for _, m := range stored {
		if !known.has(m.key) && !next.has(m.key) {
			next = append(next, m)
		}
	}
	return next
}

// mergeLists pairs each element of next with the stored element that is equal, or else with the only one that has the
// same first key and value. Positions mean nothing: elements are inserted, removed and sorted.
func mergeLists(stored, known, next [][]byte) [][]byte {
	if len(stored) != len(known) {
		return next
	}
	present := map[string]bool{}
	for _, element := range next {
		present[string(element)] = true
	}
	equal, changed := map[string][]int{}, map[string][]int{}
	for i, element := range known {
		if present[string(element)] {
			equal[string(element)] = append(equal[string(element)], i)
		} else {
			changed[identity(element)] = append(changed[identity(element)], i)
		}
	}
	for j, element := range next {
		if at := equal[string(element)]; len(at) > 0 {
			next[j], equal[string(element)] = merge(stored[at[0]], known[at[0]], element), at[1:]
		} else if id := identity(element); id != "" && len(changed[id]) == 1 {
			i := changed[id][0]
			next[j], changed[id] = merge(stored[i], known[i], element), nil
		}
	}
	return next
}

// identity returns the first key and value of an object, and "" for any other value.
func identity(element []byte) string {
	if o := parseObject(element); len(o) > 0 {
		return string(o[:1].encode())
	}
	return ""
}

// object is a JSON object that keeps the order of its keys.
type object []member

type member struct {
	key   string
	value json.RawMessage
}

// parseObject returns nil if text is not a JSON object.
func parseObject(text []byte) (o object) {
	d := json.NewDecoder(bytes.NewReader(text))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil
	}
	for d.More() {
		var m member
		key, err := d.Token()
		if m.key, _ = key.(string); err != nil || d.Decode(&m.value) != nil {
			return nil
		}
		o = append(o, m)
	}
	return o
}

func (o object) get(key string) []byte {
	if i := slices.IndexFunc(o, func(m member) bool { return m.key == key }); i >= 0 {
		return o[i].value
	}
	return nil
}

// has ignores case, as encoding/json does when it decodes: a kept "Born" would override a later "born".
func (o object) has(key string) bool {
	return slices.ContainsFunc(o, func(m member) bool { return strings.EqualFold(m.key, key) })
}

func (o object) encode() []byte {
	members := make([][]byte, len(o))
	for i, m := range o {
		key, _ := json.Marshal(m.key) // a string always encodes
		members[i] = slices.Concat(key, []byte(":"), m.value)
	}
	return slices.Concat([]byte("{"), bytes.Join(members, []byte(",")), []byte("}"))
}

// parseList returns nil if text is not a JSON array.
func parseList(text []byte) (list [][]byte) {
	var elements []json.RawMessage
	if json.Unmarshal(text, &elements) != nil {
		return nil
	}
	for _, element := range elements {
		list = append(list, element)
	}
	return list
}

func encodeList(list [][]byte) []byte {
	return slices.Concat([]byte("["), bytes.Join(list, []byte(",")), []byte("]"))
}
