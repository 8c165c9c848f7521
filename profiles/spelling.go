package profiles

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster/internal/spelling"
)

// respell turns a value that the key's set has refused into the spelling that set reads. A text that
// is no usual spelling comes back trimmed, for set to say what is wrong.
func (k *key) respell(typed string) (string, error) {
	text := strings.TrimSpace(typed)
	clean, err := k.spell(text)
	switch {
	case errors.Is(err, spelling.ErrUnknown):
		return text, nil
	case err != nil:
		return "", fmt.Errorf("%s %w", shown(typed), err)
	}
	return clean, nil
}

func (k *key) spell(text string) (string, error) {
	word := strings.ToLower(text)
	switch {
	case k.kind == "boolean":
		is, err := spelling.Boolean(text)
		return strconv.FormatBool(is), err
	case k.kind == "number", k.kind == "port":
		n, err := spelling.Number(text)
		return strconv.FormatInt(n, 10), err
	case k.kind == "word", k.kind == "times", k.kind == "duration" && word == "auto":
		return word, nil
	case (k.kind == "duration" || k.name == "endurance") && spelling.None(text):
		return "0", nil
	case k.kind == "duration":
		d, err := spelling.Duration(text)
		return yamlDuration(d), err
	case k.name == "endurance":
		n, err := spelling.Terabytes(text)
		if n == 0 {
			return "0", err
		}
		return fmt.Sprint(n, "TB"), nil
	case k.kind == "size":
		n, err := spelling.Size(text)
		return yamlSize(n), err
	case k.name == "listen":
		return spellListen(word, defaults().Page.Port())
	case k.name == "local_endpoint":
		return spellListen(word, defaults().Etcd.LocalEndpoint.Port())
	case (k.name == "to" || k.name == "hostname") && spelling.None(text):
		return "", nil
	case k.name == "hostname":
		return word, nil
	case k.kind == "URL":
		return spellPing(text)
	case k.kind == "network":
		return spellNetwork(text)
	case k.name == "seeds", k.name == "names":
		return spellHost(text)
	}
	return "", spelling.ErrUnknown
}

// spellListen reads the address of a listener. port is the key's default.
func spellListen(text string, port uint16) (string, error) {
	if spelling.None(text) {
		return "off", nil
	}
	if _, err := digits(text); err == nil {
		return "", fmt.Errorf("is a port without an address. Write 127.0.0.1:%s for local access only", text)
	}
	text = strings.TrimSuffix(regexp.MustCompile(`^(https?|tcp)://`).ReplaceAllString(text, ""), "/")
	host, number, err := net.SplitHostPort(text)
	switch {
	case text == "":
		return "", spelling.ErrUnknown
	case err != nil && strings.Contains(text, ":") && !strings.HasPrefix(text, "["):
		return "", errors.New(`is ambiguous: an IPv6 address needs brackets before its port, as in "[::1]:7980"`)
	case err != nil:
		host, number = strings.Trim(text, "[]"), strconv.Itoa(int(port))
	}
	switch host {
	case "localhost":
		host = "127.0.0.1"
	case "", "*":
		host = "0.0.0.0"
	}
	return net.JoinHostPort(host, number), paddedAddress(host)
}

// paddedAddress refuses an IPv4 address such as 10.0.0.010, which ping takes for 10.0.0.8.
func paddedAddress(text string) error {
	if regexp.MustCompile(`^([0-9]+\.){3}[0-9]+([:/]|$)`).MatchString(text) &&
		regexp.MustCompile(`(^|\.)0[0-9]`).MatchString(text) {
		return errors.New("contains a number with a leading 0, which could be read as octal. Remove that 0")
	}
	return nil
}

// spellNetwork reads a network as `ip address` and routers show it: with a host's address, a netmask, or stars.
func spellNetwork(text string) (string, error) {
	if err := paddedAddress(text); err != nil {
		return "", err
	}
	if stars := strings.Count(text, "*"); stars > 0 && strings.HasSuffix(text, strings.Repeat(".*", stars)) {
		text = fmt.Sprint(strings.ReplaceAll(text, "*", "0"), "/", 32-8*stars)
	}
	parts := strings.Fields(strings.Replace(text, "/", " ", 1))
	if len(parts) != 2 {
		return "", spelling.ErrUnknown
	}
	if mask, err := netip.ParseAddr(parts[1]); err == nil && mask.Is4() {
		if ones, bits := net.IPMask(mask.AsSlice()).Size(); bits > 0 {
			parts[1] = strconv.Itoa(ones)
		}
	}
	prefix, err := netip.ParsePrefix(parts[0] + "/" + parts[1])
	if err != nil || prefix.Addr().Is4In6() {
		return "", spelling.ErrUnknown
	}
	return prefix.Masked().String(), nil
}

// spellHost reads one machine's address as `ip address` shows it, or in brackets.
func spellHost(text string) (string, error) {
	if prefix, err := netip.ParsePrefix(text); err == nil {
		if prefix == prefix.Masked() && !prefix.IsSingleIP() {
			return "", errors.New("is a network, not the address of one machine")
		}
		return prefix.Addr().String(), nil
	}
	if addr, err := netip.ParseAddr(strings.Trim(text, "[]")); err == nil && addr.Is6() && text[0] == '[' &&
		text[len(text)-1] == ']' {
		return addr.String(), nil
	}
	return text, paddedAddress(text)
}

// items splits a list that was typed as one value. Spaces separate only what looks like addresses: "pi 7" is more
// likely a mistyped name than two names.
func items(text string) (all []string) {
	for _, item := range strings.FieldsFunc(text, func(r rune) bool { return strings.ContainsRune(",;\n", r) }) {
		words := strings.Fields(item)
		if slices.ContainsFunc(words, func(w string) bool { return !strings.ContainsAny(w, ".:") }) {
			words = []string{strings.TrimSpace(item)}
		}
		all = append(all, words...)
	}
	return all
}
