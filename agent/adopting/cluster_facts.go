package adopting

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"muster/bootstrap/etcd"
)

// Facts are what a running cluster says about itself.
type Facts struct {
	Own     string // the ID of the member on this board
	Cluster string
	Members []etcd.Member
	Said    map[string]etcd.Status // by member ID; one that does not answer is missing
	Hashes  map[string]etcd.Hash   // of all keys at one revision, by member ID
	Old     bool                   // it has keys of etcd's version 2, which no longer exist in this one
	// NeedsLogin says that authentication is enabled. A running cluster then tells nothing else.
	NeedsLogin bool

	// Inspect adds the rest.
	Server     Server
	Size       int64    // of the database on this board, in bytes
	RequiredBy []string // services that require the server's unit
	Stopped    bool     // the member did not run, so only its files were read
	// Begun says that the adoption is under way here or on another board. The cluster was not asked, and this board
	// waits for no other.
	Begun bool

	lostProgram string // the path of the server's file, if that was deleted or replaced since its start

	// On adds the rest.
	board Board
	names map[string][]netip.Addr // the hosts that a stopped member advertised
	shut  bool                    // the server does not answer at the board's address, although its flags say so
}

// Ask asks the cluster through the server on this board.
func Ask(ctx context.Context, s Server) (Facts, error) {
	c, err := s.dial()
	if err != nil {
		return Facts{}, err
	}
	defer c.Close()
	needsLogin := false
	if !s.ejected() { // the agent's certificate logs in as root
		needsLogin, err = c.NeedsLogin(ctx)
	}
	if needsLogin {
		return Facts{NeedsLogin: true}, nil
	}
	var own etcd.Status
	if err == nil {
		own, err = c.Status(ctx, s.ClientURL)
	}
	if err != nil {
		return Facts{}, fmt.Errorf("the etcd server on this board does not respond at %s: %w. Check its log, then "+
			"run the command again", s.ClientURL, err)
	}
	list, err := c.Members(ctx)
	if err != nil {
		return Facts{}, fmt.Errorf("the etcd cluster that you want to adopt has no quorum: %w. Start its other "+
			"members, then run the command again", err)
	}
	f := Facts{Own: own.MemberID, Cluster: list.ClusterID, Members: list.Members, Said: map[string]etcd.Status{},
		Hashes: map[string]etcd.Hash{}}
	for _, m := range list.Members {
		if said, url, answers := statusOf(ctx, c, m); answers {
			f.Said[m.ID] = said
			if h, err := hashAt(ctx, c, url, own.Revision); err == nil {
				f.Hashes[m.ID] = h
			}
		}
	}
	if !s.ejected() {
		f.Old, err = hasOldKeys(ctx, s.ClientURL)
	}
	return f, err
}

// statusOf asks a member about itself. Several URLs may lead to one member, and some of them only from its own board.
func statusOf(ctx context.Context, c *etcd.Client, m etcd.Member) (said etcd.Status, url string, answers bool) {
	for _, url := range m.ClientURLs {
		if said, err := c.Status(ctx, url); err == nil && said.MemberID == m.ID {
			return said, url, true
		}
	}
	return etcd.Status{}, "", false
}

// hashAt waits a moment for a member that is behind.
func hashAt(ctx context.Context, c *etcd.Client, url string, revision int64) (etcd.Hash, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for end := time.Now().Add(5 * time.Second); ; {
		h, err := c.HashAt(ctx, url, revision)
		if !errors.Is(err, etcd.ErrNotThere) || time.Now().After(end) {
			return h, err
		}
		select {
		case <-ctx.Done():
			return h, ctx.Err()
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// hasOldKeys asks for the keys of the API of version 2, which a server before 3.6 can have beside the present ones.
// Where that is switched off, or gone, the path is not found.
func hasOldKeys(ctx context.Context, clientURL string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(clientURL, "/")+"/v2/keys", nil)
	if err != nil {
		return false, err
	}
	direct := http.Transport{} // without a proxy
	defer direct.CloseIdleConnections()
	resp, err := direct.RoundTrip(req)
	if err != nil {
		return false, fmt.Errorf("cannot check for etcd v2 keys, which would prevent the adoption: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return false, nil
	}
	var root struct {
		Node struct{ Nodes []json.RawMessage }
	}
	err = json.NewDecoder(resp.Body).Decode(&root)
	return len(root.Node.Nodes) > 0, err
}
