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
		return errors.New("holds a secret: that belongs to the key `secret` alone, and a certificate is shown to all")
	case len(p.EtcdNames) == maxNames:
		return fmt.Errorf("has more than %d names", maxNames)
	case strings.Contains(name, "*"):
		return fmt.Errorf("%s has a wildcard, with which each board could pass for other machines", shown(v.typed))
	case err != nil && !IsCertificateName(name):
		return fmt.Errorf("%s is neither a name nor an address", shown(v.typed))
	case err == nil && (addr.Unmap().IsUnspecified() || addr.IsMulticast() || addr.Zone() != ""):
		return fmt.Errorf("%s is not an address that a certificate can have", shown(v.typed))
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
