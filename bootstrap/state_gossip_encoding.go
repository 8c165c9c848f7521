package bootstrap

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"
	"time"

	"muster/internal/quote"
)

// Gossip metadata is a JSON object keyed by the `gossip` tags of Peer. Zero values are omitted. The fields of an
// untagged struct are inlined. A duration is a whole number of the unit that follows its key.

// Length limits of the texts. No row of this version is longer than maxState, and the others are only displayed.
const (
	maxName    = 63
	maxState   = 40
	maxVersion = 32
	maxPlate   = 32
)

// EncodeMetadata encodes gossip metadata in at most most bytes. It truncates long names, states and versions. If that
// is not enough, it drops display-only fields, the nameplate first, and then fields that can be sent later. It fails if
// the metadata is still too long.
func EncodeMetadata(p Peer, most int) ([]byte, error) {
	p.State, p.Version = Row(quote.Cut(string(p.State), maxState)), quote.Cut(p.Version, maxVersion)
	p.Nameplate = Nameplate{quote.Cut(p.Nameplate.Model, maxPlate), quote.Cut(p.Nameplate.Number, maxPlate)}
	// JSON escapes can make a name six times as long, so try lengths instead of computing one.
	give := []func(){func() { p.Name = quote.Cut(p.Name, maxName) },
		func() { p.Nameplate.Model = "" }, func() { p.Nameplate.Number = "" }} // the others remember both
	give = append(give, func() { p.Worst = p.Worst.unlessFine() })
	for n := len(p.Checks)/(CheckTagLength+1) - 1; n >= 0; n-- {
		give = append(give, func() { p.Checks = fewerChecks(p, n) }) // the others show as unknown
	}
	if p.Format == 1 {
		give = append(give, func() { p.Format = 0 }) // 0 also means format 1
	}
	// The grade alone decides the fleet's health, and doctor can ask for the rest.
	give = append(give, func() { p.Worst = SharedWarning{Grade: p.Worst.Grade} })
	for n := maxName / 2; n > 0; n /= 2 {
		give = append(give, func() { p.Name = quote.Cut(p.Name, n) })
	}
	give = append(give, func() { p.Name = "" },
		func() { p.Suspects = "" },                                  // other boards are witnesses too
		func() { p.Checks = quote.Cut(p.Checks, CheckTagLength+1) }, // one is enough to make the board unhealthy
		func() { p.Version = "" }, func() { p.State = p.State.ifActedOn() },
		func() { p.PowersOff, p.Abrupt, p.Drains = false, false, false }, func() { p.OutOfMemory = false },
		func() { p.Load, p.TooSmallMiB, p.Starved = 0, 0, false },
		func() { p.Downgrading, p.Shortage, p.Unwritable = false, "", false },
		func() { p.Checks = "" }, func() { p.Worst = SharedWarning{} },
		func() { p.Snapshot, p.Measures.Used = 0, 0 }, func() { p.AlarmOf = "" }, func() { p.Missed = Missed{} },
		func() { p.Link = LinkUnknown },
		func() { p.AccessOverdue = false },  // the other voters show it too
		func() { p.EnforcesAccess = false }, // a leader with 0.6.0 waits for it
		func() { p.MemoryMiB = 0 },          // the others remember it
		func() { p.Unreached = "" },         // the voters at the other ends show it too
		func() { p.CatchUp = CatchUp{} }, func() { p.Was = "" }, func() { p.Mislists = "" },
		func() { p.Preferences, p.Zone = "", 0 }, func() { p.Measures.Sync = 0 }, func() { p.Failing = false },
		func() { p.Changes, p.Original = 0, false }, func() { p.FanOut = 0 }, func() { p.Etcd = 0 },
		func() { p.Rollout = "" }, func() { p.State = "" })
	size := 0
	for _, up := range give {
		up()
		b, err := json.Marshal(pack(reflect.ValueOf(p)))
		if err != nil {
			return nil, fmt.Errorf("internal error: cannot encode gossip metadata of board %s: %w", p.ID, err)
		}
		if size = len(b); size <= most {
			return b, nil
		}
	}
	return nil, fmt.Errorf("internal error: gossip metadata of board %s is %d bytes, which exceeds the limit of %d", p.ID, size, most)
}

// ifActedOn returns r if the decisions of other boards can depend on it, and otherwise "".
func (r Row) ifActedOn() Row {
	if r.broken() || r == Recover || r == Leave {
		return r
	}
	return ""
}

// DecodeMetadata is the inverse of EncodeMetadata. It ignores unknown keys, so that newer versions can add some. In
// metadata of a newer format it also ignores unreadable values, because that board must not seem absent.
func DecodeMetadata(b []byte) (Peer, error) {
	var p Peer
	if err := unpack(b, reflect.ValueOf(&p).Elem()); err != nil && p.Format <= metadataFormat {
		return Peer{}, fmt.Errorf("cannot decode gossip metadata: %w", err)
	}
	if p.Keys < KeysUnknown || p.Keys > KeysSome {
		p.Keys = KeysUnknown // a value of a newer version
	}
	return p, nil
}

// tagged is a struct field with a `gossip` tag.
type tagged struct {
	key   string
	unit  time.Duration // of a duration; 0 for other values
	value reflect.Value
}

func fieldsOf(v reflect.Value) (all []tagged) {
	for i := range v.NumField() {
		key, unit, _ := strings.Cut(v.Type().Field(i).Tag.Get("gossip"), ",")
		switch {
		case key != "":
			all = append(all, tagged{key, map[string]time.Duration{"s": time.Second, "ms": time.Millisecond}[unit],
				v.Field(i)})
		case v.Field(i).Kind() == reflect.Struct:
			all = append(all, fieldsOf(v.Field(i))...)
		}
	}
	return all
}

// pack returns the non-zero fields of a struct by their keys in the gossip metadata.
func pack(v reflect.Value) map[string]any {
	out := map[string]any{}
	for _, f := range fieldsOf(v) {
		switch {
		case f.value.IsZero():
		case f.value.Kind() == reflect.Struct:
			out[f.key] = pack(f.value)
		case f.unit > 0:
			out[f.key] = units(time.Duration(f.value.Int()), f.unit)
		default:
			out[f.key] = f.value.Interface()
		}
	}
	return out
}

// units converts d to whole units, rounding down like the code that compares the boards' gossip metadata. It never
// returns 0, which means unknown.
func units(d, unit time.Duration) int64 {
	if d < 0 {
		return -1
	}
	return max(int64(d/unit), 1)
}

// unpack is the inverse of pack. It continues after an unreadable value.
func unpack(text []byte, v reflect.Value) (failed error) {
	// Decode into a map: into a struct, encoding/json would match "B" to "b" if only one of them is present.
	var said map[string]json.RawMessage
	if err := json.Unmarshal(text, &said); err != nil {
		return err
	}
	for _, f := range fieldsOf(v) {
		one, ok := said[f.key]
		if !ok {
			continue
		}
		var err error
		if f.value.Kind() == reflect.Struct {
			err = unpack(one, f.value)
		} else {
			err = json.Unmarshal(one, f.value.Addr().Interface())
		}
		if err != nil {
			f.value.SetZero()
			failed = fmt.Errorf("invalid value for key %q: %w", f.key, err)
		}
		switch {
		case f.unit > 0:
			f.value.SetInt(f.value.Int() * int64(f.unit))
		case f.value.Kind() == reflect.String:
			f.value.SetString(quote.Printable(f.value.String()))
		}
	}
	return failed
}
