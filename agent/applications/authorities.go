package applications

import (
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"slices"

	"muster/profiles"
)

// authorityDigits is the length of an authority's name on the register.
const authorityDigits = 8

// trusted names the authorities whose certificates a board accepts, the one that issues first. It is empty while the
// board has no authority.
func trusted(authorities ...*profiles.Authority) (names []string) {
	for _, a := range authorities {
		if a == nil {
			continue
		}
		for block, rest := pem.Decode(a.Cert()); block != nil; block, rest = pem.Decode(rest) {
			if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
				names = append(names, hex.EncodeToString(cert.SubjectKeyId)[:authorityDigits])
			}
		}
	}
	return names
}

// attribute fills in the authority of stored entries of certs.json that lack it, when the secret begins to change:
// until then only one authority can have issued them.
func (i *Issuer) attribute(next *profiles.Authority) error {
	if next == i.ground.Authority {
		return nil
	}
	before := trusted(i.ground.Authority)
	if len(before) != 1 || slices.Equal(before, trusted(next)) {
		return nil
	}
	r := i.record
	r.Issued = slices.Clone(r.Issued)
	for n := range r.Issued {
		if r.Issued[n].Authority == "" {
			r.Issued[n].Authority = before[0]
		}
	}
	if slices.Equal(r.Issued, i.record.Issued) {
		return nil
	}
	return i.keep(r)
}
