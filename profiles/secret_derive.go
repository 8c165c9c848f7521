package profiles

import (
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/hex"
	"strconv"
)

// The labels of the derived keys. A label belongs to one use for ever: changing
// what a label gives cuts every board that is upgraded off from its fleet.
const (
	labelGossip      = "gossip/aes-256"
	labelFingerprint = "fingerprint"
	labelAuthority   = "ca/p256"
	labelPage        = "page"
	labelPassword    = "password"
	labelNext        = "next"
)

const (
	gossipKeyBytes   = 32 // AES-256
	passwordBytes    = 16
	fingerprintBytes = 8
	pageTokenBytes   = 18 // a multiple of 3, for base64 without padding
)

// derive gives a key by HKDF-SHA256 (RFC 5869), bound to the cluster's name:
// two clusters that share a secret share no key. The name stands last and holds
// no slash, so that no two pairs of label and name give the same info.
func (p *Profile) derive(label string, length int) []byte {
	key, err := hkdf.Key(sha256.New, p.Secret.bytes(), nil, "muster/v1/"+label+"/"+p.Cluster, length)
	if err != nil {
		// RFC 5869 limits only the length, to 255 hashes.
		panic("internal error (a bug to report): cannot derive the key " + label + ": " + err.Error())
	}
	return key
}

// GossipKey is the AES-256 key of the gossip, 32 bytes.
func (p *Profile) GossipKey() []byte { return p.derive(labelGossip, gossipKeyBytes) }

// Fingerprint is 16 hex digits that tell two secrets apart in public. They are
// the output of HKDF and lead to neither the secret nor any other key.
func (p *Profile) Fingerprint() string {
	return hex.EncodeToString(p.derive(labelFingerprint, fingerprintBytes))
}

// PageToken lets its holder read the pages of all boards of the fleet, and nothing else: 24 letters, digits, '-' and
// '_'.
func (p *Profile) PageToken() string {
	return base64.RawURLEncoding.EncodeToString(p.derive(labelPage, pageTokenBytes))
}

// authorityScalar is the i-th candidate for the key of the authority. About one in 2^32
// is no scalar of P-256, and the next one is taken.
func (p *Profile) authorityScalar(i int) []byte {
	return p.derive(labelAuthority+"/"+strconv.Itoa(i), 32)
}

// Password is the n-th password of an application: 26 capitals and digits, the same on every board.
func (a *Authority) Password(application string, n int) string {
	key, _ := a.key.Bytes() // fails only for other curves
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte("muster/v1/" + labelPassword + "/" + strconv.Itoa(n) + "/" + application))
	return base32.StdEncoding.WithPadding(base32.NoPadding).EncodeToString(mac.Sum(nil)[:passwordBytes])
}
