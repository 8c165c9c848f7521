// Package signed defines signed upgrades and reboots ([Request]): their text and signature, the file that carries them
// with their packages, and what they require of a board.
//
// Both need root on every board. The fleet's secret is on every SD card and must never grant root, so they are
// authorized by the operator's signing key instead. [Verify] checks the signature three times: on the board that starts
// the rollout, on each board that receives it, and again as root on that board. Only the last check protects the board.
// The others keep a forged request from displacing a real one.
//
// The agent and root communicate through two files, each with one writer: the agent's [Request] and root's [Record].
//
// An [Action] is one command for one board, signed with the same key.
package signed

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"aead.dev/minisign"

	"muster/internal/problem"
	"muster/internal/rollout"
)

// Limits of a signed request. The text and the signature travel in gossip's messages.
const (
	MaxPackageSize = 128 << 20
	MaxSerial      = 1 << 52 // exact in any reader of JSON
	maxPackages    = 32
	maxText        = 16 << 10
	maxSignature   = 1 << 10
)

const requestFormat = 1

// Request is the text that the owner signs.
type Request struct {
	Format int `json:"format"`
	// Kind has a key of its own, so that nothing else that the owner's key has signed can pass for a request.
	Kind    rollout.Kind `json:"muster_order"`
	Cluster string       `json:"cluster"`
	Serial  int64        `json:"serial"`            // rises from one request of a kind to the next
	Version string       `json:"version,omitempty"` // to install
	// Packages are those of Version, and of the versions that boards may come from and go back to.
	Packages []Package `json:"packages,omitempty"`
}

// Package identifies one .deb file.
type Package struct {
	Version string `json:"version"`
	Arch    string `json:"arch"`
	Size    int64  `json:"size"`
	SHA256  string `json:"sha256"`
}

// Name is the package's usual file name.
func (p Package) Name() string { return "muster_" + p.Version + "_" + p.Arch + ".deb" }

// ErrMismatch reports bytes that are not those of the signed package.
var ErrMismatch = errors.New("is truncated, or is not the package that was signed")

// Copy copies the package, and fails unless r holds exactly its bytes.
func (p Package) Copy(w io.Writer, r io.Reader) error {
	sum := sha256.New()
	n, err := io.Copy(io.MultiWriter(w, sum), io.LimitReader(r, p.Size+1))
	if err != nil && !errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("cannot copy the package %s: %w", p.Name(), err)
	}
	if n != p.Size || hex.EncodeToString(sum.Sum(nil)) != p.SHA256 {
		return fmt.Errorf("%s %w", p.Name(), ErrMismatch)
	}
	return nil
}

// Find returns the request's package of a version and architecture.
func (o Request) Find(version, arch string) (Package, bool) {
	i := slices.IndexFunc(o.Packages, func(p Package) bool { return p.Version == version && p.Arch == arch })
	if i < 0 {
		return Package{}, false
	}
	return o.Packages[i], true
}

// These fields become parts of file names.
var (
	versionForm = regexp.MustCompile(`^[0-9][A-Za-z0-9.+~:-]{0,99}$`)
	archForm    = regexp.MustCompile(`^[a-z0-9-]{1,20}$`)
	sumForm     = regexp.MustCompile(`^[0-9a-f]{64}$`)
	clusterForm = regexp.MustCompile(`^[A-Za-z0-9-]{1,63}$`)
)

// Check returns why the request is not well formed.
func (o Request) Check() error {
	switch {
	case o.Kind != rollout.Package && o.Kind != rollout.Reboot:
		return errors.New("the rollout file does not specify an upgrade or a reboot")
	case !clusterForm.MatchString(o.Cluster):
		return fmt.Errorf("%q is not a valid cluster name", o.Cluster)
	case o.Serial < 1 || o.Serial > MaxSerial:
		return fmt.Errorf("the rollout's serial number %d is not between 1 and %d", o.Serial, int64(MaxSerial))
	case o.Kind == rollout.Reboot && (o.Version != "" || len(o.Packages) > 0):
		return errors.New("a signed reboot cannot include packages")
	case o.Kind == rollout.Package && (len(o.Packages) == 0 || len(o.Packages) > maxPackages):
		return fmt.Errorf("a signed upgrade must include 1 to %d packages, not %d", maxPackages, len(o.Packages))
	}
	for i, p := range o.Packages {
		_, hasNew := o.Find(o.Version, p.Arch)
		switch _, twice := (Request{Packages: o.Packages[:i]}).Find(p.Version, p.Arch); {
		case !versionForm.MatchString(p.Version) || !archForm.MatchString(p.Arch) || !sumForm.MatchString(p.SHA256):
			return fmt.Errorf("the version, architecture or hash of %q is malformed", p.Name())
		case p.Size < 1 || p.Size > MaxPackageSize:
			return fmt.Errorf("%s is empty, or larger than %d MiB, which is the limit for a package in a rollout",
				p.Name(), MaxPackageSize>>20)
		case twice:
			return fmt.Errorf("there are two packages of version %s for %s. Sign the upgrade with only one of them",
				p.Version, p.Arch)
		case !hasNew:
			return fmt.Errorf("there is a rollback package for the architecture %s, but no new package for it. When "+
				"you sign the upgrade, include both or neither", p.Arch)
		}
	}
	return nil
}

// Envelope is a signed request as it travels. Nothing in it may be believed before Verify.
type Envelope struct {
	Text      string `json:"text"`
	Signature string `json:"signature"` // in minisign's format
}

// Sign signs a request.
func Sign(o Request, key minisign.PrivateKey) (Envelope, error) {
	o.Format = requestFormat
	if err := o.Check(); err != nil {
		return Envelope{}, err
	}
	text, err := json.MarshalIndent(o, "", "  ")
	if err != nil {
		return Envelope{}, err
	}
	return seal(text, key, fmt.Sprintf("muster: %s order %d for cluster %s", o.Kind, o.Serial, o.Cluster))
}

func seal(text []byte, key minisign.PrivateKey, comment string) (Envelope, error) {
	e := Envelope{Text: string(text) + "\n"}
	// A Reader makes the prehashed signature, which minisign prefers.
	r := minisign.NewReader(strings.NewReader(e.Text))
	if _, err := io.Copy(io.Discard, r); err != nil {
		return Envelope{}, err
	}
	e.Signature = string(r.SignWithComments(key, comment, "signature of an order for Muster"))
	return e, nil
}

// ID names the request in trials and failures. It depends on the text alone.
func (e Envelope) ID() string {
	sum := sha256.Sum256([]byte(e.Text))
	return rollout.SignedPrefix + hex.EncodeToString(sum[:8])
}

// IsID reports whether a change comes from a signed request.
func IsID(change string) bool { return strings.HasPrefix(change, rollout.SignedPrefix) }

// Unverified reads the text without looking at the signature.
func (e Envelope) Unverified() (Request, error) {
	var o Request
	err := json.Unmarshal([]byte(e.Text), &o)
	switch {
	case o.Format > requestFormat:
		return Request{}, problem.SignedTooNew.Err("the rollout file's format is too new for this version " +
			"of Muster")
	case err != nil || o.Format != requestFormat:
		return Request{}, problem.NotASignedRequest.Err("this is not a valid rollout file")
	}
	return o, o.Check()
}

// Verified is a request whose signature is good.
type Verified struct {
	Request
	Envelope
	Key string // the public key that signed it
}

// Entry returns the request as a journal holds it.
func (v Verified) Entry() rollout.SignedRequest {
	return rollout.SignedRequest{ID: v.ID(), Kind: v.Kind, Serial: v.Serial, Version: v.Version, Text: v.Text,
		Signature: v.Signature}
}

// Verify checks that one of keys has signed the request, and that it is for this cluster. The error has a remedy.
func Verify(e Envelope, keys []string, cluster string) (Verified, error) {
	key, err := e.signer(keys, "rollout", problem.SignatureBad)
	if err != nil {
		return Verified{}, err
	}
	o, err := e.Unverified()
	if err == nil && o.Cluster != cluster {
		err = problem.SignedForOthers.Err(fmt.Sprintf("the rollout was signed for cluster %s, but this board belongs "+
			"to %s", o.Cluster, cluster), cluster)
	}
	if err != nil {
		return Verified{}, err
	}
	return Verified{o, e, key}, nil
}

// signer returns the one of keys that has signed the text. what is the text's name in errors, and damaged the
// remedy for a signature that does not fit.
func (e Envelope) signer(keys []string, what string, damaged *problem.Cause) (string, error) {
	if len(keys) == 0 {
		return "", problem.OwnerKeyMissing.Err("this board does not accept signed requests, because its profile " +
			"has no `owner_keys`")
	}
	var signature minisign.Signature
	if len(e.Text) > maxText || len(e.Signature) > maxSignature || signature.UnmarshalText([]byte(e.Signature)) != nil {
		return "", damaged.Err("the " + what + "'s signature is malformed")
	}
	refusal := problem.SignedByStranger.Err(fmt.Sprintf("the %s was signed with the key %016X, which is not in "+
		"this board's `owner_keys`", what, signature.KeyID))
	for _, text := range keys {
		var key minisign.PublicKey
		if key.UnmarshalText([]byte(text)) != nil || key.ID() != signature.KeyID {
			continue
		}
		if minisign.Verify(key, []byte(e.Text), []byte(e.Signature)) {
			return text, nil
		}
		refusal = damaged.Err("the signature does not match: the " + what + " was damaged or changed " +
			"after it was signed")
	}
	return "", refusal
}
