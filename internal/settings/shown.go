package settings

import (
	"maps"
	"net/url"
	"regexp"
	"strconv"
	"strings"
)

const checksKey = "rollout.checks"

// PingKey has a secret as its value.
const PingKey = "alert.ping"

// maskedRest stands for all of a URL but its scheme and host.
const maskedRest = "/..."

// query matches the query or fragment of each URL in a list of quoted strings.
var query = regexp.MustCompile(`([?#])(\\.|[^"\\])*`)

// Shown returns a key's value for texts that everybody may read. The query of a check may hold a token, and so may
// any part of the URL for pings.
func Shown(key, value string) string {
	switch key {
	case checksKey:
		return query.ReplaceAllString(value, "$1...")
	case PingKey:
		return strconv.Quote(MaskedURL(strings.Trim(value, `"'`)))
	}
	return value
}

// MaskedURL returns only the scheme and the host of a URL, or nothing of a text that is not a URL.
func MaskedURL(text string) string {
	if text == "" {
		return ""
	}
	u, err := url.Parse(text)
	if err != nil || u.Scheme == "" || u.Host == "" {
		return "..."
	}
	return u.Scheme + "://" + u.Host + maskedRest
}

// IsMaskedURL reports whether a URL is a result of MaskedURL.
func IsMaskedURL(text string) bool { return text != "" && text == MaskedURL(text) }

// Shown returns all values in that form.
func (v Values) Shown() Values {
	shown := maps.Clone(v)
	for key, value := range v {
		shown[key] = Shown(key, value)
	}
	return shown
}
