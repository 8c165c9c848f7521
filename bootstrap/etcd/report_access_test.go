package etcd

import (
	"bytes"
	"crypto/x509"
	"io"
	"net/http"
	"path/filepath"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// enableAuth switches etcd's access control on, as an owner does.
func enableAuth(t *testing.T, c *clientv3.Client) {
	t.Helper()
	if _, err := c.UserAddWithOptions(t.Context(), RootUser, "",
		&clientv3.UserAddOptions{NoPassword: true}); err != nil {
		t.Fatal(err)
	}
	// etcd makes the role by itself if it is missing.
	_, _ = c.RoleAdd(t.Context(), "root")
	if _, err := c.UserGrantRole(t.Context(), RootUser, "root"); err != nil {
		t.Fatal(err)
	}
	if _, err := c.AuthEnable(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// Without TLS nobody but an owner with a password is root, and the member says so.
func TestAccessControlShutsOutWhoHasNoCertificate(t *testing.T) {
	cs := members(t, 1, TLSFiles{})
	children, _ := spawnAll(t, cs)
	enableAuth(t, dial(t, cs...).c)
	if e := next(t, children[0], EventAccess); !e.ShutOut {
		t.Errorf("%+v", e)
	}
}

// The user root heals with access control on, and nothing is said.
func TestAccessControlLetsRootWork(t *testing.T) {
	a := newAuthority(t)
	board, _ := a.board(t)
	root, _ := a.issue(t, RootUser, &x509.Certificate{})
	cs := members(t, 3, board)
	children, ready := spawnAll(t, cs)
	asRoot, asBoard := cs[0], cs[0]
	asRoot.Cert, asRoot.Key = root.Cert, root.Key
	c := dial(t, asRoot)
	enableAuth(t, c.c)
	list, err := c.Members(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s, err := c.Status(t.Context(), cs[0].ClientURL)
	if err != nil {
		t.Fatal(err)
	}
	var leader, to string
	for _, m := range list.Members {
		if m.ID == s.Leader {
			leader = m.ClientURLs[0]
		} else {
			to = m.ID
		}
	}
	if err := dial(t, asBoard).MoveLeader(t.Context(), leader, to); err == nil {
		t.Error("a user that etcd does not know moved leadership")
	}
	if err := c.MoveLeader(t.Context(), leader, to); err != nil {
		t.Errorf("root cannot move leadership: %v", err)
	}
	for i, ch := range children {
		// Every change is told within a second, a log position only after five.
		for end := time.After(2 * time.Second); ; {
			select {
			case e := <-ch.Events():
				if e.Kind == EventAccess {
					t.Errorf("member %s: %+v", ready[i].MemberID, e)
				}
				continue
			case <-end:
			}
			break
		}
	}
}

// TestPorts asks both ports of a member with the certificates of a board and of a
// client, and then with both revoked, while it runs.
func TestPorts(t *testing.T) {
	a := newAuthority(t)
	board, boardSerial := a.board(t)
	client, clientSerial := a.issue(t, "web", &x509.Certificate{})
	cs := members(t, 1, board)
	cs[0].Revoked, cs[0].PeerName, cs[0].Gateway = filepath.Join(t.TempDir(), "revoked.crl"), "localhost", true
	a.revoke(t, cs[0].Revoked)
	spawnAll(t, cs)
	ask := func(url string, files TLSFiles) bool {
		config, err := clientTLS(files)
		if err != nil {
			t.Fatal(err)
		}
		rt := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
		resp, err := (&http.Client{Transport: rt, Timeout: 5 * time.Second}).Get(url + "/version")
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		return resp.StatusCode == http.StatusOK
	}
	check := func(when, who string, files TLSFiles, atClients, atPeers bool) {
		t.Helper()
		if got := ask(cs[0].ClientURL, files); got != atClients {
			t.Errorf("%s: %s is served at the client port: %t", when, who, got)
		}
		if got := ask(cs[0].PeerURL, files); got != atPeers {
			t.Errorf("%s: %s is served at the peer port: %t", when, who, got)
		}
	}
	check("none revoked", "a board", board, true, true)
	check("none revoked", "a client", client, true, false)
	gateway(t, cs[0], client)
	a.revoke(t, cs[0].Revoked, clientSerial)
	check("the client revoked", "a board", board, true, true)
	check("the client revoked", "a client", client, false, false)
	a.revoke(t, cs[0].Revoked, boardSerial)
	check("the board revoked", "a board", board, false, false)
	check("the board revoked", "a client", client, true, false)
}

// gateway reads a key as Patroni and APISIX do.
func gateway(t *testing.T, c Config, files TLSFiles) {
	t.Helper()
	config, err := clientTLS(files)
	if err != nil {
		t.Fatal(err)
	}
	rt := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true}
	resp, err := (&http.Client{Transport: rt, Timeout: 5 * time.Second}).Post(c.ClientURL+"/v3/kv/range",
		"application/json", bytes.NewBufferString(`{"key":"YQ=="}`))
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	if text, err := io.ReadAll(resp.Body); err != nil || resp.StatusCode != http.StatusOK ||
		!bytes.Contains(text, []byte("cluster_id")) {
		t.Errorf("JSON at the client port: status %d, %s, %v", resp.StatusCode, text, err)
	}
}
