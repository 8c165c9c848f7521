package discovery

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/hashicorp/memberlist"
)

// Secret is what gossip needs of a secret of the fleet.
type Secret struct {
	Key         []byte // 32 bytes
	Fingerprint string // truncated, shown in beacons
}

// Secrets are those that a board understands.
type Secrets struct {
	Used Secret
	// Also is understood as well, while the secret is being changed; zero: none is.
	Also Secret
	// Replaced are the secrets before, the last one first, for boards that were off meanwhile.
	Replaced [replacedShown]Replaced
}

// replacedShown is how many replaced secrets a beacon has room for.
const replacedShown = 2

// Replaced is a secret that another one has replaced. It is public: only who has the former secret can open the next.
type Replaced struct {
	Secret     string // names the former one
	RotationID string // by which the next was drawn
	Next       string // the next one, sealed with the former, in base64url
	Gone       bool   // the former is not understood any more
}

// Understands reports whether a board that uses a secret can be talked to.
func (s Secrets) Understands(fingerprint string) bool {
	return fingerprint == s.Used.Fingerprint || s.Also.Key != nil && fingerprint == s.Also.Fingerprint
}

func (s Secrets) ring() (*memberlist.Keyring, error) {
	var also [][]byte
	if s.Also.Key != nil {
		also = append(also, bytes.Clone(s.Also.Key))
	}
	ring, err := memberlist.NewKeyring(also, bytes.Clone(s.Used.Key))
	if err != nil {
		return nil, fmt.Errorf("cannot use the gossip encryption key: %w", err)
	}
	return ring, nil
}

// SetSecrets goes on with other secrets. Boards that use one which is not understood are lost within seconds, so all of
// them have to understand a secret before the first one uses it.
func (g *Gossip) SetSecrets(s Secrets) error {
	// In this order: what is used stays first on the ring, and the ring never has more than one key behind it. With
	// more of them RemoveKey writes to what readers hold (memberlist v0.7.0 keyring.go).
	var errs []error
	for _, key := range g.ring.GetKeys()[1:] {
		if !bytes.Equal(key, s.Used.Key) && !bytes.Equal(key, s.Also.Key) {
			errs = append(errs, g.ring.RemoveKey(key))
		}
	}
	errs = append(errs, g.ring.AddKey(bytes.Clone(s.Used.Key)), g.ring.UseKey(s.Used.Key))
	for _, key := range g.ring.GetKeys()[1:] {
		if !bytes.Equal(key, s.Also.Key) {
			errs = append(errs, g.ring.RemoveKey(key))
		}
	}
	if s.Also.Key != nil {
		errs = append(errs, g.ring.AddKey(bytes.Clone(s.Also.Key)))
	}
	if err := errors.Join(append(errs, g.beacons.change(s))...); err != nil {
		return fmt.Errorf("cannot change the gossip secret: %w", err)
	}
	g.joiner.viewChanged()
	return nil
}

// replacedText is the part of a beacon that tells of replaced secrets.
func (s Secrets) replacedText() []string {
	var text []string
	for i, r := range s.Replaced {
		if r.Secret != "" {
			text = append(text, fmt.Sprintf("r%d=%s,%s,%s,%t", i, r.Secret, r.RotationID, r.Next, r.Gone))
		}
	}
	return text
}

func readReplaced(text map[string]string) (all [replacedShown]Replaced) {
	for i := range all {
		parts := strings.Split(text["r"+strconv.Itoa(i)], ",")
		if len(parts) == 4 {
			all[i] = Replaced{Secret: parts[0], RotationID: parts[1], Next: parts[2], Gone: parts[3] == "true"}
		}
	}
	return all
}
