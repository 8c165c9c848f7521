package rollout

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Answered is a URL of rollout.checks that has answered on this board.
type Answered struct {
	URL    string `json:"url"`
	Shared bool   `json:"shared"` // it has answered on two boards at once
	Fails  bool   `json:"fails"`
}

// ShownURL returns a URL of rollout.checks for texts that everybody may read. A query may hold a token.
func ShownURL(url string) string {
	if i := strings.IndexAny(url, "?#"); i >= 0 {
		return url[:i+1] + "..."
	}
	return url
}

// URLTag returns the four characters that stand for a URL of rollout.checks on badges.
func URLTag(url string) string {
	sum := sha256.Sum256([]byte(url))
	return base64.RawURLEncoding.EncodeToString(sum[:3])
}
