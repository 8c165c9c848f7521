package discovery

import (
	"context"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
)

// A board behind NAT can join gossip, but nobody reaches it at its own address. No challenge is answered either way, so
// it counts for nobody, and each side would take the other for switched off. To name the cause, a board asks a silent
// one for its beacon. That reply returns through the NAT and says where the query came from, as in STUN (RFC 8489). If
// that is not its own address, the board tells the silent one so, over a stream.

const (
	// sourceName is the owner of the TXT record with the address that a query came from.
	sourceName = "_source." + beaconName
	// silentAfter is the number of unanswered challenges after which NAT is suspected.
	silentAfter = 2
	// natRest is the least time between two checks.
	natRest = 3 * time.Second
	// natTime is how long a finding lasts. It spans the pause between two joins.
	natTime = 3 * slowJoin
	// maxTranslations bounds the findings that are kept.
	maxTranslations = 16
)

// Translation is a board behind NAT that cannot be reached at its own address.
type Translation struct {
	Board   string     // its ID; it may be this board
	Name    string     // its name
	Address netip.Addr // the one that it advertises
	Source  netip.Addr // the one that its packets arrive from
}

// finding is a Translation that lasts while its counterpart, a node, stays silent.
type finding struct {
	Translation
	counterpart string
	at          time.Time
}

// natCheck finds out whether this board is behind NAT, and hears it of other boards.
type natCheck struct {
	silent chan unproven

	mu       sync.Mutex
	findings map[string]finding // by board ID
}

func newNATCheck() *natCheck {
	return &natCheck{silent: make(chan unproven), findings: map[string]finding{}}
}

// suspect offers a node that has left a challenge unanswered. While a check is under way or resting, it does nothing.
func (c *natCheck) suspect(n unproven) {
	if n.tries < silentAfter {
		return
	}
	select {
	case c.silent <- n:
	default:
	}
}

func (c *natCheck) note(f finding) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, known := c.findings[f.Board]; known || len(c.findings) < maxTranslations {
		c.findings[f.Board] = f
	}
}

// list gives the findings that still hold, sorted by board ID. lives reports whether a node has answered.
func (c *natCheck) list(now time.Time, lives func(node string) bool) (all []Translation) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.findings, func(_ string, f finding) bool {
		return now.Sub(f.at) > natTime || lives(f.counterpart)
	})
	for _, board := range slices.Sorted(maps.Keys(c.findings)) {
		all = append(all, c.findings[board].Translation)
	}
	return all
}

// BehindNAT gives the boards, perhaps this one, that NAT keeps from taking part.
func (g *Gossip) BehindNAT() []Translation {
	peers := g.view.peers()
	// A board that was moved out from behind the NAT lives at another address.
	return g.nat.list(time.Now(), func(node string) bool {
		board, _, _ := strings.Cut(node, "@")
		return slices.ContainsFunc(peers, func(p Peer) bool { return p.Alive && p.Board == board })
	})
}

// checkNAT asks silent nodes where this board's packets come from, until ctx ends.
func (g *Gossip) checkNAT(ctx context.Context) {
	var told *unproven
	for {
		var n unproven
		select {
		case <-ctx.Done():
			return
		case n = <-g.nat.silent:
		}
		if told != nil && told.waits() {
			n = *told // switching nodes would make each board of a large fleet raise and clear its warning repeatedly
		}
		told = nil
		source, err := g.beacons.ask(ctx, n.at)
		if err == nil && source.IsValid() && source != g.config.Address && n.waits() {
			own := Translation{g.config.Metadata.Board, g.config.Metadata.Name, g.config.Address, source}
			g.nat.note(finding{own, n.name, time.Now()})
			g.signal()
			told = &n
			// The next check tells it again.
			_ = g.liveness.post(n.at, n.name, true, frameOf(frameNAT, own.Board, g.config.self(),
				[]byte(source.String()+" "+own.Name)))
		}
		sleep(ctx, natRest)
	}
}

// hearNAT takes in another board's word that it is behind NAT.
func (l *liveness) hearNAT(from string, at netip.AddrPort, payload []byte) error {
	text, name, _ := strings.Cut(string(payload), " ")
	source, err := netip.ParseAddr(text)
	if err != nil || from == l.board {
		return errors.New("not a valid NAT report from another board")
	}
	l.nat.note(finding{Translation{from, printable(name, maxBeaconField), at.Addr().WithZone(""), source.WithZone("")},
		nodeName(from, at), time.Now()})
	l.news()
	return nil
}

// addressRecord adds an address to the answer of a beacon query.
func addressRecord(name string, a netip.Addr) dns.RR {
	return &dns.TXT{Hdr: dns.RR_Header{Name: name, Rrtype: dns.TypeTXT, Class: dns.ClassINET},
		Txt: []string{a.Unmap().WithZone("").String()}}
}

// addressIn reads an addressRecord.
func addressIn(m *dns.Msg, name string) netip.Addr {
	for _, rr := range m.Extra {
		if text, ok := rr.(*dns.TXT); ok && text.Hdr.Name == name && len(text.Txt) == 1 {
			a, _ := netip.ParseAddr(text.Txt[0])
			return a.WithZone("")
		}
	}
	return netip.Addr{}
}
