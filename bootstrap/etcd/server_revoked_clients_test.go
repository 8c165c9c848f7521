package etcd

import (
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sys/unix"
)

// TestRevokedLoseTheirConnections revokes one of two clients that write all the time: it fails at once, and no put and
// no watch of the other one does.
func TestRevokedLoseTheirConnections(t *testing.T) {
	a := newAuthority(t)
	board, _ := a.board(t)
	bad, revoked := a.issue(t, "web", &x509.Certificate{})
	good, _ := a.issue(t, "db", &x509.Certificate{})
	cs := members(t, 1, board)
	cs[0].Revoked, cs[0].Gateway = filepath.Join(t.TempDir(), "revoked.crl"), true
	a.revoke(t, cs[0].Revoked)
	children, _ := spawnAll(t, cs)
	as := func(files TLSFiles) *Client {
		c := cs[0]
		c.Cert, c.Key = files.Cert, files.Key
		return dial(t, c)
	}
	of := map[string]*Client{"bad": as(bad), "good": as(good)}
	watched := map[string]clientv3.WatchChan{}
	for name, c := range of {
		watched[name] = c.c.Watch(t.Context(), "seen")
		put(t, c, name, "before")
	}
	page := kept(t, cs[0], bad)
	if !page() {
		t.Fatal("a client that speaks HTTP is not served")
	}

	writing, stop := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	writer.Go(func() {
		for writing.Err() == nil {
			ctx, cancel := context.WithTimeout(t.Context(), bound)
			if _, err := of["good"].c.Put(ctx, "good", "x"); err != nil {
				t.Errorf("a put of the client that was not revoked: %v", err)
			}
			cancel()
		}
	})
	for range 5 { // so that puts are under way whenever connections end
		a.revoke(t, cs[0].Revoked, revoked)
		children[0].CutRevoked()
		began := time.Now()
		for {
			ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
			_, err := of["bad"].c.Put(ctx, "bad", "after")
			cancel()
			if err != nil {
				break
			}
			if time.Since(began) > bound {
				t.Fatal("the revoked client goes on writing")
			}
		}
	}
	if page() {
		t.Error("the connection of a revoked client that speaks HTTP is still open")
	}
	stop()
	writer.Wait()
	put(t, of["good"], "seen", "1")
	select {
	case r := <-watched["good"]:
		if r.Err() != nil || len(r.Events) != 1 {
			t.Errorf("the watch of the client that was not revoked: %+v, %v", r.Events, r.Err())
		}
	case <-time.After(bound):
		t.Error("the client that was not revoked lost its watch")
	}
	select {
	case r := <-watched["bad"]:
		if len(r.Events) > 0 {
			t.Errorf("the revoked client saw %+v", r)
		}
	case <-time.After(time.Second): // the other one had it at once
	}
}

// kept returns a function that asks for the metrics over one connection, and says whether they came.
func kept(t *testing.T, c Config, files TLSFiles) func() bool {
	t.Helper()
	config, err := clientTLS(files)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: config, MaxConnsPerHost: 1}, Timeout: bound}
	t.Cleanup(client.CloseIdleConnections)
	return func() bool {
		resp, err := client.Get(c.ClientURL + "/version")
		if err != nil {
			return false
		}
		defer resp.Body.Close()
		_, err = io.Copy(io.Discard, resp.Body)
		return err == nil && resp.StatusCode == http.StatusOK
	}
}

// TestCutSparesAPortThatIsBeingOpened cuts between bind(2) and listen(2) of the client port. The agent sends the list
// of revoked certificates to each child as it starts, so the two can meet.
func TestCutSparesAPortThatIsBeingOpened(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	must(err)
	socket := os.NewFile(uintptr(fd), "client port")
	defer socket.Close()
	must(unix.Bind(fd, &unix.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	name, err := unix.Getsockname(fd)
	must(err)
	address := fmt.Sprintf("127.0.0.1:%d", name.(*unix.SockaddrInet4).Port)
	revoked := filepath.Join(t.TempDir(), "revoked.crl")
	newAuthority(t).revoke(t, revoked)

	_, err = newClientConns(Config{Revoked: revoked, ClientURL: "https://" + address}).cut()
	must(err)

	must(unix.Listen(fd, 1))
	port, err := net.FileListener(socket)
	must(err)
	defer port.Close()
	client, err := net.Dial("tcp", address)
	must(err)
	defer client.Close()
	server, err := port.Accept()
	must(err)
	defer server.Close()
	_, err = server.Write([]byte("x"))
	must(err)
	_, err = io.ReadFull(client, make([]byte, 1))
	must(err)
}
