package profiles

import (
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// setSeed takes one item of the list. Its port stays 0 if it names none: the
// gossip port may stand further down in the profile.
func setSeed(p *Profile, v scalar) error {
	seed, err := parseSeed(v.text)
	if err != nil {
		return err
	}
	p.Discovery.Seeds = append(p.Discovery.Seeds, seed)
	return nil
}

func parseSeed(text string) (Seed, error) {
	if text == "" {
		return Seed{}, errors.New("is empty")
	}
	if strings.Contains(strings.ToLower(text), secretPrefix) {
		// It would pass for a host name, and go to the log and to name servers.
		return Seed{}, errors.New("contains a secret, which belongs only in the `secret` key. Generate a new secret, " +
			"because seeds are looked up on the network and it may have leaked")
	}
	if strings.Contains(text, "://") {
		return Seed{}, fmt.Errorf("%s is a URL. Use only the host name or address", shown(text))
	}
	host, port, err := splitSeed(text)
	if err != nil {
		return Seed{}, err
	}
	seed := Seed{Host: host}
	if port != "" {
		n, err := digits(port)
		if err != nil || n < 1 || n > 65535 {
			return Seed{}, fmt.Errorf("%s has an invalid port", shown(text))
		}
		seed.Port = int(n)
	}
	addr, err := netip.ParseAddr(host)
	switch {
	case err != nil && !isDNSName(host):
		return Seed{}, fmt.Errorf("%s is not an IP address or a host name", shown(text))
	case err == nil && (addr.IsUnspecified() || addr.IsMulticast()):
		return Seed{}, fmt.Errorf("%s is not a valid address for a board", shown(text))
	}
	return seed, nil
}

// splitSeed parts host and port; port is "" if there is none. More than one
// colon without brackets can only be an IPv6 address, unless it ends like a port.
func splitSeed(text string) (host, port string, err error) {
	if rest, bracketed := strings.CutPrefix(text, "["); bracketed {
		host, tail, closed := strings.Cut(rest, "]")
		if addr, err := netip.ParseAddr(host); !closed || err != nil || addr.Is4() {
			return "", "", fmt.Errorf("%s does not have an IPv6 address inside the brackets", shown(text))
		}
		if tail == "" {
			return host, "", nil
		}
		port, colon := strings.CutPrefix(tail, ":")
		if !colon || port == "" {
			return "", "", fmt.Errorf("%s has an invalid port", shown(text))
		}
		return host, port, nil
	}
	if strings.Count(text, ":") != 1 {
		return splitBare(text)
	}
	host, port, _ = strings.Cut(text, ":")
	if port == "" {
		return "", "", fmt.Errorf("%s has an invalid port", shown(text))
	}
	return host, port, nil
}

// splitBare parts an IPv6 address without brackets from what looks like a port. All groups of up to four
// digits make an address too: of those only the usual gossip port is read as a port, because no board is likely
// to be at fd00::1:7946. Profiles with it are in use, so it is understood rather than refused.
func splitBare(text string) (host, port string, err error) {
	host, port, found := strings.CutLast(text, ":")
	if !found {
		return text, "", nil
	}
	if _, err := digits(port); err != nil {
		return text, "", nil
	}
	if at, err := netip.ParseAddr(host); err != nil || !at.Is6() {
		return text, "", nil
	}
	switch {
	case port == strconv.Itoa(gossipPort):
		return host, port, nil
	case len(port) == 5:
		return "", "", fmt.Errorf(`%s needs brackets around the IPv6 address: write "[%s]:%s"`, shown(text), host, port)
	}
	return text, "", nil
}

// isDNSName takes host names (RFC 1123, 2.1) and underscores, which local names
// have in practice. A last label of digits only is a mistyped IPv4 address.
func isDNSName(name string) bool {
	name = strings.TrimSuffix(name, ".")
	if name == "" || len(name) > 253 {
		return false
	}
	labels := strings.Split(name, ".")
	for _, label := range labels {
		odd := strings.ContainsFunc(label, func(r rune) bool { return !isBase64URL(r) })
		if label == "" || len(label) > 63 || odd || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
	}
	return strings.Trim(labels[len(labels)-1], "0123456789") != ""
}
