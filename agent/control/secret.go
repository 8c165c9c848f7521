package control

import (
	"strings"
	"time"
)

// Secret is the progress of a rotation of the fleet's secret. It does not contain any secret.
type Secret struct {
	Name  string `json:"name"` // the current secret's name, which is the start of its fingerprint
	Next  string `json:"next"` // the new secret's name, or "" if there is none
	Phase string `json:"phase"`
	// WaitsFor lists the boards that the rotation is waiting for, each with the reason.
	WaitsFor []string `json:"waits_for"`
	// Expulsions names the former secrets that this board has seen an expulsion end, newest first. PostgreSQL's setup
	// replaces its passwords once for each.
	Expulsions []string `json:"expulsions"`
}

// The phases of a rotation, as this board sees them.
const (
	SecretSettled = "settled" // there is only one secret
	SecretComing  = "coming"  // the new secret is being distributed, and no board uses it yet
	SecretBoth    = "both"    // this board accepts both secrets, and uses the old one
	SecretNext    = "next"    // this board uses the new secret, and still accepts the old one
)

// Words briefly describes the progress of the rotation, or returns "" if there is none.
func (s Secret) Words() string {
	text := map[string]string{
		SecretComing: "sending the new secret to all boards",
		SecretBoth:   "enabling the new secret on all boards",
		SecretNext:   "the new secret is in use, and the old one is still accepted",
	}[s.Phase]
	switch {
	case len(s.WaitsFor) == 0:
		return text
	case text == "":
		text = "the secret rotation is not finished yet" // a board that has not begun is also SecretSettled
	}
	return text + ", waiting for " + strings.Join(s.WaitsFor, ", ")
}

// Expulsion is a request to give the fleet a new secret that some boards do not receive.
type Expulsion struct {
	Boards []string `json:"boards"` // the names or IDs of the boards to expel
	// Check makes the request a dry run, which only reports whether it would be refused and which boards would receive
	// the new secret.
	Check bool `json:"check"`
}

// Followers is the response to an [Expulsion]. Follow names the boards that receive the new secret, and Behind those
// that miss it because they are offline.
type Followers struct {
	Follow []string `json:"follow"`
	Behind []string `json:"behind"`
	// Renewed lists the boards in Follow whose key is not the one that they first presented, each with the time of the
	// change.
	Renewed map[string]time.Time `json:"renewed,omitempty"`
}
