package discovery

import (
	"net/netip"
	"strings"
	"time"

	"golang.org/x/time/rate"
)

// Joins and challenges over TCP repair what datagrams have lost. An overloaded fleet loses much, and unlimited repairs
// would keep it overloaded. So each board of a fleet above largeFleet has a budget for both.

const (
	// joinBurst joins are free. Then a board earns one in joinRest for each expected board, so that the
	// whole fleet makes twenty a second at most. A join at a dead address costs little, and does not count.
	joinBurst = 4
	joinRest  = 50 * time.Millisecond
	// streamRest is the pause between two challenges over TCP once maxAsking of them are spent.
	streamRest = 4 * time.Second
)

// budget limits a board's repairs. The zero value has no limits.
type budget struct{ joins, streams *rate.Limiter }

func newBudget(c Config) budget {
	if c.Expected <= largeFleet {
		return budget{}
	}
	return budget{joins: rate.NewLimiter(rate.Every(joinRest*time.Duration(c.Expected)), joinBurst),
		streams: rate.NewLimiter(rate.Every(streamRest), maxAsking)}
}

func (b budget) mayJoin() bool { return b.joins == nil || b.joins.Tokens() >= 1 }

// spendStream reports whether a challenge may go over TCP, and counts it.
func (b budget) spendStream() bool { return b.streams == nil || b.streams.Allow() }

// join exchanges the metadata of all boards with the board at an address, and counts that against the budget. A join
// that times out counts too: the other board is overloaded, and will still do its part.
func (l *liveness) join(at netip.AddrPort) error {
	_, err := l.list.Join([]string{at.String()})
	// memberlist returns only the text of the error.
	if l.budget.joins != nil && (err == nil || !strings.Contains(err.Error(), "dial tcp")) {
		l.budget.joins.Allow()
	}
	return err
}
