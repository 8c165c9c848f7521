package rollout

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
)

// Answered is the stored record of a URL in rollout.checks that has passed on this board at some time.
type Answered struct {
	URL    string `json:"url"`
	Shared bool   `json:"shared"` // it has passed on several boards at the same time
	Fails  bool   `json:"fails"`
}

// ShownURL returns a URL of rollout.checks without its query and fragment, which may contain a token. It is used in
// text that every user can read.
func ShownURL(url string) string {
	if i := strings.IndexAny(url, "?#"); i >= 0 {
		return url[:i+1] + "..."
	}
	return url
}

// URLTag returns the four characters that identify a URL of rollout.checks in the gossip metadata.
func URLTag(url string) string {
	sum := sha256.Sum256([]byte(url))
	return base64.RawURLEncoding.EncodeToString(sum[:3])
}
