package proxy

import (
	"context"
	"crypto/tls"
	"sync"
	"time"

	"muster/bootstrap/etcd"
	"muster/cmd/agent/internal/via"
)

// askTime limits one question, with its handshake.
const askTime = 2 * time.Second

// contacts keeps a connection to each member that answers, so that a question costs a board no handshake.
type contacts struct {
	tls    *tls.Config
	tunnel *via.Tunnel // may be nil
	open   sync.Map    // host:port → *etcd.Contact
}

// ask puts a question to the member at an address.
func (c *contacts) ask(ctx context.Context, at string, question func(context.Context, *etcd.Contact) error) error {
	ctx, cancel := context.WithTimeout(ctx, c.tunnel.Allow(askTime))
	defer cancel()
	contact, open := c.open.Load(at)
	if !open {
		fresh, err := c.connect(ctx, at)
		if err != nil {
			return err
		}
		if contact, open = c.open.LoadOrStore(at, fresh); open {
			fresh.Close()
		}
	}
	err := question(ctx, contact.(*etcd.Contact))
	if err != nil && c.open.CompareAndDelete(at, contact) {
		contact.(*etcd.Contact).Close()
	}
	return err
}

// poll asks for the voters, which only a member with a quorum tells.
func (c *contacts) poll(ctx context.Context, at string, pinned pin) answer {
	a := answer{at: at, cluster: pinned.cluster, revision: pinned.revision}
	a.err = c.ask(ctx, at, func(ctx context.Context, member *etcd.Contact) error {
		id, urls, err := member.Voters(ctx, true)
		if a.voters = hostsOf(urls); err == nil && (id != pinned.id || pinned.revision == 0) {
			a.cluster.id = id
			a.cluster.generation, a.revision, err = member.Revision(ctx)
		}
		return err
	})
	return a
}

func (c *contacts) close() {
	for _, contact := range c.open.Range {
		contact.(*etcd.Contact).Close()
	}
}
