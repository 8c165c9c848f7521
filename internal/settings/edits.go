package settings

import (
	"maps"
)

// Yielded returns a base with which the file wins in these keys, whatever its values.
func Yielded(base Values, keys []string) Values {
	base = maps.Clone(base)
	for _, key := range keys {
		base[key] = "(joined)" // no value is spelt so
	}
	return base
}

// Pinned returns an edition and its base that keep these keys at the values in force, although the file has changed
// from was to is.
func Pinned(edition, base, was, is Values, keys []string) (pinned, newBase Values) {
	pinned, newBase = maps.Clone(edition), maps.Clone(base)
	for _, key := range keys {
		if _, set := edition[key]; !set || base[key] != was[key] {
			pinned[key] = was[key]
		}
		newBase[key] = is[key]
	}
	return pinned, newBase
}
