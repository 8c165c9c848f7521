package profiles

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// scalar is one value of the profile. Its methods read only the strict spelling; [key.respell] has the others.
type scalar struct {
	text  string
	typed string // as it stands in the file, for messages
}

// digits reads decimal digits only: YAML would take 010 for 8 and 1_0 for 10.
func digits(text string) (int64, error) {
	if text == "" || strings.Trim(text, "0123456789") != "" {
		return 0, fmt.Errorf("%s is not a whole number", shown(text))
	}
	if len(text) > 1 && text[0] == '0' {
		return 0, fmt.Errorf("%s has a leading 0, which could be read as octal. Remove that 0", shown(text))
	}
	n, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is out of range", shown(text))
	}
	return n, nil
}

func (v scalar) integer(to *int, low, high int64) error {
	if strings.HasPrefix(v.text, "-") && strings.Trim(v.text, "-0123456789") == "" {
		return fmt.Errorf("%s is out of range", shown(v.typed))
	}
	n, err := digits(v.text)
	if err != nil {
		return err
	}
	if n < low || n > high {
		return fmt.Errorf("%d is out of range", n)
	}
	*to = int(n)
	return nil
}

func (v scalar) port(to *int) error { return v.integer(to, 1, 65535) }

func (v scalar) boolean(to *bool) error {
	if v.text != "true" && v.text != "false" {
		return fmt.Errorf("%s is neither true nor false", shown(v.typed))
	}
	*to = v.text == "true"
	return nil
}

type unit struct {
	name  string
	bytes int64
}

// units are the accepted ones, the largest first. B stands last because it ends all others.
func units() []unit {
	return []unit{{"GiB", 1 << 30}, {"MiB", 1 << 20}, {"KiB", 1 << 10}, {"B", 1}}
}

func (v scalar) size(to *int64, low, high int64) error {
	for _, u := range units() {
		number, found := strings.CutSuffix(v.text, u.name)
		if !found || strings.Trim(number, "0123456789") != "" {
			continue
		}
		n, err := digits(number)
		if err != nil {
			return err
		}
		// Divided, not multiplied: the product may overflow.
		if n > high/u.bytes || n*u.bytes < low {
			return fmt.Errorf("%s is out of range", shown(v.typed))
		}
		*to = n * u.bytes
		return nil
	}
	if strings.Trim(v.text, "0123456789") == "" {
		return fmt.Errorf("%s has no unit", shown(v.typed))
	}
	return fmt.Errorf("%s is not a size", shown(v.typed))
}

// terabytes reads what a disk takes in its life, or 0. Makers count in thousands.
func (v scalar) terabytes(to *int64) error {
	if v.text == "0" {
		*to = 0
		return nil
	}
	number, found := strings.CutSuffix(v.text, "TB")
	n, err := digits(number)
	switch {
	case !found:
		return fmt.Errorf("%s is not in TB", shown(v.typed))
	case err != nil:
		return err
	case n < 1 || n > 100_000:
		return fmt.Errorf("%s is out of range", shown(v.typed))
	}
	*to = n * 1e12
	return nil
}

func (v scalar) duration(to *time.Duration, low, high time.Duration) error {
	length, err := time.ParseDuration(v.text)
	switch {
	case err != nil && strings.Trim(v.typed, "0123456789.") == "":
		return fmt.Errorf("%s has no unit of time", shown(v.typed))
	case err != nil:
		return fmt.Errorf("%s is not a duration", shown(v.typed))
	case length < low || length > high:
		return fmt.Errorf("%s is out of range", shown(v.typed))
	}
	*to = length
	return nil
}

// tick reads "auto" (0) or a duration of whole milliseconds, etcd's unit for both
// of its times.
func (v scalar) tick(to *time.Duration, low, high time.Duration) error {
	if v.text == "auto" {
		*to = 0
		return nil
	}
	var length time.Duration
	if err := v.duration(&length, low, high); err != nil {
		return err
	}
	if length%time.Millisecond != 0 {
		return fmt.Errorf("%s is not in whole milliseconds", shown(v.typed))
	}
	*to = length
	return nil
}

// shortestPeriod is longer than gossip and raft take to notice a death, and than a
// slow card stalls.
const shortestPeriod = 10 * time.Second

// period reads a duration of at least shortestPeriod, or 0.
func (v scalar) period(to *time.Duration) error {
	if v.duration(to, 0, 0) == nil {
		return nil
	}
	return v.duration(to, shortestPeriod, math.MaxInt64)
}

func setCluster(p *Profile, v scalar) error {
	switch {
	case v.text == "":
		return errors.New("is empty")
	case strings.HasPrefix(strings.ToLower(v.text), secretPrefix):
		// The name is shown everywhere.
		return errors.New("looks like a secret, which belongs in the `secret` key")
	case strings.ContainsFunc(v.text, func(r rune) bool { return !isAlphanumeric(r) && r != '-' }):
		return fmt.Errorf("%s contains an invalid character", shown(v.typed))
	case len(v.text) > 63:
		return fmt.Errorf("is %d characters long", len(v.text))
	case v.text[0] == '-' || v.text[len(v.text)-1] == '-':
		return fmt.Errorf("%s begins or ends with '-'", shown(v.typed))
	}
	p.Cluster = v.text
	return nil
}

func setSecretFile(p *Profile, v scalar) error {
	if v.text == "" {
		return errors.New("the path is empty")
	}
	p.SecretFile = v.text
	return nil
}

func setVoters(p *Profile, v scalar) error {
	var n int
	if err := v.integer(&n, 1, 7); err != nil {
		return err
	}
	if n%2 == 0 {
		return fmt.Errorf("%d is even, and is no safer than `voters: %d`", n, n-1)
	}
	p.Voters = n
	return nil
}

// board adds the name of a board to a list. No host name has a space or a slash.
func (v scalar) board(to *[]string) error {
	if v.text == "" || len(v.text) > 64 || strings.ContainsFunc(v.text, func(r rune) bool {
		return !isAlphanumeric(r) && !strings.ContainsRune("-._*", r)
	}) {
		return fmt.Errorf("%s is not a valid board name", shown(v.typed))
	}
	*to = append(*to, v.text)
	return nil
}

// Names reports whether a list of the profile names a board, by its host name, in upper or lower case, or by its ID.
func Names(list []string, host, id string) bool {
	return slices.ContainsFunc(list, func(pattern string) bool {
		for _, name := range []string{host, id} {
			if ok, err := path.Match(strings.ToLower(pattern), strings.ToLower(name)); err == nil && ok && name != "" {
				return true
			}
		}
		return false
	})
}

// Preferences is a digest of voters_prefer, never_vote and zones: four letters, digits, "-" or "_",
// and "" if it names none. It tells two profiles apart that do not name the same ones.
func (p *Profile) Preferences() string {
	if len(p.VotersPrefer) == 0 && len(p.NeverVote) == 0 && len(p.Zones) == 0 {
		return ""
	}
	lists := strings.ToLower(fmt.Sprintf("%q %q", slices.Sorted(slices.Values(p.VotersPrefer)),
		slices.Sorted(slices.Values(p.NeverVote))))
	if len(p.Zones) > 0 { // without zones, the digest must equal the one that 0.6.0 gossips
		lists += yamlZones(p.Zones)
	}
	sum := sha256.Sum256([]byte(lists))
	return base64.RawURLEncoding.EncodeToString(sum[:3])
}

// choose reads one of a few words.
func choose[T any](v scalar, to *T, words map[string]T) error {
	value, known := words[v.text]
	if !known {
		return fmt.Errorf("%s is not a valid value", shown(v.typed))
	}
	*to = value
	return nil
}

func setBackupTo(p *Profile, v scalar) error {
	if v.text != "" && (!path.IsAbs(v.text) || path.Clean(v.text) == "/") {
		return fmt.Errorf("%s is not an absolute path to a subdirectory", shown(v.typed))
	}
	p.Backup.To = v.text
	return nil
}

func setCIDR(p *Profile, v scalar) error {
	prefix, err := netip.ParsePrefix(v.text)
	switch {
	case err != nil:
		return fmt.Errorf("%s is not a network", shown(v.typed))
	case prefix.Addr().Is4In6():
		return fmt.Errorf("%s is an IPv4 network written as IPv6", shown(v.typed))
	case prefix != prefix.Masked():
		return fmt.Errorf("%s is an address within the network %s. Write that network instead", shown(v.typed), prefix.Masked())
	}
	p.Network.CIDR = prefix
	return nil
}

// setInterface follows dev_valid_name of Linux (net/core/dev.c), and wants
// characters that can be seen.
func setInterface(p *Profile, v scalar) error {
	odd := func(r rune) bool { return r <= ' ' || r > '~' || r == '/' || r == ':' }
	if v.text == "" || len(v.text) > 15 || v.text == "." || v.text == ".." || strings.ContainsFunc(v.text, odd) {
		return fmt.Errorf("%s is not a valid interface name", shown(v.typed))
	}
	p.Network.Interface = v.text
	return nil
}

// listen reads "off" (the zero value) or an IP address with a port.
func (v scalar) listen(to *netip.AddrPort) error {
	if v.text == "off" {
		*to = netip.AddrPort{}
		return nil
	}
	at, err := netip.ParseAddrPort(v.text)
	switch {
	case err != nil:
		return fmt.Errorf("%s is not an IP address with a port", shown(v.typed))
	case at.Addr().Is4In6():
		return fmt.Errorf("%s is an IPv4 address written as IPv6", shown(v.typed))
	case at.Port() == 0:
		return fmt.Errorf("%s has port 0", shown(v.typed))
	}
	*to = at
	return nil
}

func setLocalEndpoint(p *Profile, v scalar) error {
	var at netip.AddrPort
	if err := v.listen(&at); err != nil {
		return err
	}
	if at.IsValid() && !at.Addr().IsLoopback() {
		return fmt.Errorf("%s is not a loopback address", shown(v.typed))
	}
	p.Etcd.LocalEndpoint = at
	return nil
}
