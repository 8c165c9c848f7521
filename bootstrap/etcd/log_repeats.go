package etcd

import (
	"maps"
	"net"
	"time"
)

const (
	// repeatInterval is how often a warning about one caller is shown. Who is refused calls again and again until somebody
	// mends it, and each line wears out the card.
	repeatInterval = time.Hour
	// maxWarnedHosts are told apart. A stranger who makes up addresses gets no more lines than these.
	maxWarnedHosts = 64
)

// repeats says when a warning about a caller was last shown.
type repeats map[string]time.Time

// again reports whether a warning was shown lately that differs only in the caller's port.
func (r repeats) again(text string, fields map[string]any, now time.Time) bool {
	at, _ := fields["remote-addr"].(string)
	host, _, err := net.SplitHostPort(at)
	if err != nil {
		return false // it is about no caller
	}
	maps.DeleteFunc(r, func(_ string, shown time.Time) bool { return now.Sub(shown) >= repeatInterval })
	key := text + " " + host
	if _, told := r[key]; told || len(r) >= maxWarnedHosts {
		return true
	}
	r[key] = now
	return false
}
