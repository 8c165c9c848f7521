package etcdlog

import (
	"maps"
	"net"
	"time"
)

const (
	// repeatInterval is how often a warning about one remote host is logged. A refused client retries until someone
	// fixes it, and each line wears the card.
	repeatInterval = time.Hour
	// maxWarnedHosts bounds the table, so that forged source addresses cannot flood the log.
	maxWarnedHosts = 64
)

// repeats records when each warning was last logged for each remote host.
type repeats map[string]time.Time

// again reports whether to suppress a warning: it was logged recently for the same host, or the table is full.
func (r repeats) again(text string, fields map[string]any, now time.Time) bool {
	at, _ := fields["remote-addr"].(string)
	host, _, err := net.SplitHostPort(at)
	if err != nil {
		return false // the warning names no remote host
	}
	maps.DeleteFunc(r, func(_ string, shown time.Time) bool { return now.Sub(shown) >= repeatInterval })
	key := text + " " + host
	if _, told := r[key]; told || len(r) >= maxWarnedHosts {
		return true
	}
	r[key] = now
	return false
}
