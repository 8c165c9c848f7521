package via

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"
)

// nameRest is how long a name is not sent again after it got no answer. Lookups would otherwise queue up at the host, and
// every connection to an address would time out behind them.
const nameRest = time.Minute

var errNameRests = errors.New("the ssh host did not answer in time when this name was last tried")

// IsName reports whether the ssh host would have to look a host up. sshd serves nothing else meanwhile, and the site's
// name server may be silent. So callers try a name only after all the addresses that they know have failed.
func IsName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil
}

func (t *Tunnel) dialName(ctx context.Context, m *master, hostPort string) (net.Conn, error) {
	if until, failed := t.resting.Load(hostPort); failed && time.Now().Before(until.(time.Time)) {
		return nil, errNameRests
	}
	conn, err := m.dial(ctx, hostPort)
	if errors.Is(err, context.DeadlineExceeded) {
		t.resting.Store(hostPort, time.Now().Add(nameRest))
	}
	return conn, err
}
