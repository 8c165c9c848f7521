package settings

import (
	"maps"
	"regexp"
)

const checksKey = "rollout.checks"

// query matches the query or fragment of each URL in a list of quoted strings.
var query = regexp.MustCompile(`([?#])(\\.|[^"\\])*`)

// Shown returns a key's value for texts that everybody may read. The query of a URL may hold a token.
func Shown(key, value string) string {
	if key != checksKey {
		return value
	}
	return query.ReplaceAllString(value, "$1...")
}

// Shown returns all values in that form.
func (v Values) Shown() Values {
	shown := maps.Clone(v)
	for key, value := range v {
		shown[key] = Shown(key, value)
	}
	return shown
}
