package profiles

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// maxNames bounds etcd.names: each handshake carries them all.
const maxNames = 32

// addName takes one item of etcd.names.
func addName(p *Profile, v scalar) error {
	name := strings.ToLower(strings.TrimSuffix(v.text, "."))
	addr, err := netip.ParseAddr(name)
	switch {
	case strings.Contains(name, secretPrefix):
		return errors.New("contains a secret, which every certificate would reveal. Put the secret only in the `secret` key")
	case len(p.EtcdNames) == maxNames:
		return fmt.Errorf("has more than %d names", maxNames)
	case strings.Contains(name, "*"):
		return fmt.Errorf("%s contains a wildcard, which would let any board impersonate other machines", shown(v.typed))
	case err != nil && !IsCertificateName(name):
		return fmt.Errorf("%s is not a DNS name or an IP address", shown(v.typed))
	case err == nil && (addr.Unmap().IsUnspecified() || addr.IsMulticast() || addr.Zone() != ""):
		return fmt.Errorf("%s cannot be used as an address in a certificate", shown(v.typed))
	}
	p.EtcdNames = append(p.EtcdNames, name)
	return nil
}

// IsCertificateName reports whether a certificate can have that DNS name.
func IsCertificateName(name string) bool { return isDNSName(name) && !strings.HasSuffix(name, ".") }

// With returns the request of a board with further names and addresses, as [Etcd] has them.
func (r Request) With(names []string) Request {
	for _, name := range names {
		if addr, err := netip.ParseAddr(name); err == nil {
			r.IPs = append(slices.Clip(r.IPs), addr)
		} else {
			r.DNS = append(slices.Clip(r.DNS), name)
		}
	}
	return r
}
