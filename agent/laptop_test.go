package agent

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"muster/agent/control"
	"muster/internal/problem"
	"muster/profiles"
)

func TestLaptopLeavesABoardItsOwn(t *testing.T) {
	at, dir := loopback(t, 1), t.TempDir()
	const entry = "0001-stale-data-01234567"
	if err := os.MkdirAll(filepath.Join(dir, "state", "archive", entry), 0o700); err != nil {
		t.Fatal(err)
	}
	path := loopbackProfile(t, 1, 1, at[0])
	board := startAgent(t, dir, "one", at[0], path)
	board.status(t, "has a quorum", func(s control.Status) bool { return s.Cluster.Quorum != nil && *s.Cluster.Quorum })
	p, err := profiles.Load(path)
	if err != nil {
		t.Fatal(err)
	}
	authority, _ := p.Authority()
	config, err := control.ReaderTLS(authority)
	if err != nil {
		t.Fatal(err)
	}
	laptop := control.NewRemoteClient(&http.Transport{DisableKeepAlives: true,
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", fmt.Sprintf("%s:%d", at[0], p.Discovery.GossipPort))
		}})
	refused := func(what string, err error, cause *problem.Cause) {
		t.Helper()
		if problem.Refused(err).Remedy.Cause != cause.Code {
			t.Errorf("%s: %v", what, err)
		}
	}
	ctx, ignore := t.Context(), func(control.Difference) {}

	_, err = laptop.Call(ctx, control.IssueCertificate, control.Application{Name: "web"})
	refused("a kept certificate", err, problem.RemoteKept)
	_, err = laptop.Restore(ctx, control.Restoring{From: entry, Check: true}, ignore)
	refused("the archive", err, problem.RemoteOwnData)
	if _, err = board.client.Restore(ctx, control.Restoring{From: entry, Check: true}, ignore); errors.Is(err, control.ErrRefused) {
		t.Errorf("the archive, on the board: %v", err)
	}
	refused("the present secret as the next", laptop.ChangeSecret(ctx, p.Secret, nil), problem.SecretUsed)

	next, _ := profiles.NewSecret(nil)
	for range 2 {
		if err := laptop.ChangeSecret(ctx, next, nil); err != nil {
			t.Fatal(err)
		}
	}
	board.status(t, "has the next secret", func(s control.Status) bool { return s.Fleet.Secret.Next != "" })
	if got, err := laptop.NextSecret(ctx); err != nil || got != next {
		t.Errorf("the next secret is another: %v", err)
	}
}
