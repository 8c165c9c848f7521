package profiles

import (
	"net/url"
	"slices"
	"strings"
)

// BoardAddress reads where an owner says that a board is, and returns its gossip port. It takes what a seed does, and
// what owners have at hand: user@host from ssh, and the URLs and ports of etcd and the page.
func (p *Profile) BoardAddress(text string) (Seed, error) {
	text = strings.TrimSpace(text)
	if u, err := url.Parse(text); err == nil && u.Scheme != "" && u.Host != "" {
		text = u.Host
	} else if _, host, ok := strings.Cut(text, "@"); ok {
		text = host
	}
	seed, err := parseSeed(text)
	if err != nil {
		return Seed{}, err
	}
	if slices.Contains([]int{0, p.Etcd.ClientPort, p.Etcd.PeerPort, int(p.Page.Port())}, seed.Port) {
		seed.Port = p.Discovery.GossipPort
	}
	return seed, nil
}
