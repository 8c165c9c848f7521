package profiles

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/sha256"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"time"
)

// scalarTries bounds the search for a P-256 scalar; each try fails with a
// probability of about 2^-32, unless the source of random bytes is broken.
const scalarTries = 8

// commonNameLimit is ub-common-name of RFC 5280, appendix A.1.
const commonNameLimit = 64

// notBefore is fixed and early: boards without a clock battery start in the
// past, at the epoch itself if nothing has set their clock.
func notBefore() time.Time { return time.Unix(0, 0).UTC() }

// notAfter is the date that RFC 5280, 4.1.2.5 gives to certificates without an end.
func notAfter() time.Time { return time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC) }

// PeerName is a DNS name in the certificate of every board, of every version, and in no
// other certificate of the fleet: whoever has it may speak to etcd as a peer.
const PeerName = "localhost"

// Authority is the certificate authority of a fleet. Every board that has the
// secret computes the same one, byte for byte. Its key and its subject must stay as
// they are, or boards of different versions do not accept each other's certificates.
// Everything else in its certificate may change, and then the serial number must too:
// some TLS libraries refuse two certificates with one issuer and serial number.
type Authority struct {
	key  *ecdsa.PrivateKey
	cert *x509.Certificate

	also  *x509.Certificate // that of another authority, which is trusted beside it; nil: none
	cross []byte            // what this authority's certificates come with, in DER: see After
}

// Format writes the name and never the key, for every verb.
func (a Authority) Format(f fmt.State, _ rune) {
	name := "none"
	if a.cert != nil {
		name = a.cert.Subject.CommonName
	}
	_, _ = fmt.Fprintf(f, "certificate authority of %s (key masked)", name)
}

// Authority computes the fleet's authority. It takes some milliseconds on a small board.
func (p *Profile) Authority() (*Authority, error) {
	const failed = "internal error (a bug to report): cannot derive the CA certificate of cluster %s from its secret: %w"
	if p.Secret.IsZero() {
		return nil, errors.New("cannot derive the fleet's CA certificate: the profile has no secret")
	}
	key, err := scalarKey(func(i int) ([]byte, error) { return p.authorityScalar(i), nil })
	if err != nil {
		return nil, fmt.Errorf(failed, p.Cluster, err)
	}
	id, err := keyID(&key.PublicKey)
	if err != nil {
		return nil, fmt.Errorf(failed, p.Cluster, err)
	}
	template := authorityTemplate(p.Cluster, id, id)
	// Without a random source the signature is the deterministic one of RFC 6979.
	der, err := x509.CreateCertificate(nil, template, template, &key.PublicKey, key)
	if err != nil {
		return nil, fmt.Errorf(failed, p.Cluster, err)
	}
	cert, err := x509.ParseCertificate(der)
	if err != nil {
		return nil, fmt.Errorf(failed, p.Cluster, err)
	}
	return &Authority{key: key, cert: cert}, nil
}

// authorityTemplate is for the certificate of an authority, by itself or by another one. The authorities of all secrets
// of a fleet have one subject: a board with a new profile knows nothing of the secrets before. They are told apart by
// the IDs of their keys, and by serial numbers that follow from those.
//
// All that package x509 would fill in by itself stands here: its choices change between releases of Go, and the bytes
// must not.
func authorityTemplate(cluster string, id, issuer []byte) *x509.Certificate {
	sum := sha256.Sum256(slices.Concat(id, issuer))
	serial := sum[:16]
	serial[0] = serial[0]&0x7f | 0x40 // positive and of one length
	return &x509.Certificate{
		SerialNumber:          new(big.Int).SetBytes(serial),
		Subject:               pkix.Name{Organization: []string{"Muster"}, CommonName: cluster},
		NotBefore:             notBefore(),
		NotAfter:              notAfter(),
		KeyUsage:              x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		BasicConstraintsValid: true,
		IsCA:                  true,
		// No limit: it can certify the authority of another secret, for clients that know only this one.
		MaxPathLen:         -1,
		SubjectKeyId:       id,
		AuthorityKeyId:     issuer,
		SignatureAlgorithm: x509.ECDSAWithSHA256,
	}
}

// Beside returns the authority with another one beside it whose certificates are trusted as well.
func (a *Authority) Beside(other *Authority) *Authority {
	both := *a
	both.also = other.cert
	return &both
}

// After is Beside for the authority that a former one is replaced by. Its certificates come with its own, issued by the
// former one, so that clients which trust only that one accept them too.
func (a *Authority) After(former *Authority) (*Authority, error) {
	template := authorityTemplate(a.cert.Subject.CommonName, a.cert.SubjectKeyId, former.cert.SubjectKeyId)
	der, err := x509.CreateCertificate(nil, template, former.cert, &a.key.PublicKey, former.key)
	if err != nil {
		return nil, fmt.Errorf("internal error (a bug to report): cannot cross-sign the new CA certificate of "+
			"cluster %s: %w", a.cert.Subject.CommonName, err)
	}
	both := a.Beside(former)
	both.cross = der
	return both, nil
}

// scalarKey makes a P-256 key of the first candidate that is a valid scalar.
func scalarKey(candidate func(i int) ([]byte, error)) (*ecdsa.PrivateKey, error) {
	var last error
	for i := range scalarTries {
		scalar, err := candidate(i)
		if err != nil {
			return nil, err
		}
		key, err := ecdsa.ParseRawPrivateKey(elliptic.P256(), scalar)
		if err == nil {
			return key, nil
		}
		last = err
	}
	return nil, fmt.Errorf("internal error (a bug to report): could not derive a P-256 key in %d attempts: %w", scalarTries, last)
}

// keyID is method 1 of RFC 7093: the leftmost 160 bits of the SHA-256 of the key.
func keyID(key *ecdsa.PublicKey) ([]byte, error) {
	point, err := key.Bytes()
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(point)
	return sum[:20], nil
}

// Cert is the certificate of the authority in PEM, and that of the one beside it.
func (a *Authority) Cert() []byte {
	text := certificatePEM(a.cert.Raw)
	if a.also != nil {
		text = append(text, certificatePEM(a.also.Raw)...)
	}
	return text
}

func certificatePEM(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}
