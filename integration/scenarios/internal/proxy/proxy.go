// Package proxy runs `agent proxy` on a machine that is not part of the fleet.
package proxy

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/scenarios/internal/terminal"
	"muster/integration/workload"
)

// Host is a machine of the lab that has only a certificate, and runs `agent proxy`.
type Host struct {
	*boards.Board
	Fleet   *fleet.Fleet
	process *boards.Process
	read    int // how much of the log logs has passed
}

// StartProxy starts the proxy and waits until it listens.
func (h *Host) StartProxy(flags ...string) {
	h.read = len(h.Log())
	h.process = h.Start(append([]string{"proxy", fleet.ExportDir}, flags...)...)
	h.AwaitLog("listening at")
}

// StopProxy ends the proxy by SIGTERM, and wants exit code 0.
func (h *Host) StopProxy() {
	h.Fleet.T.Helper()
	ctx, cancel := context.WithTimeout(h.Fleet.T.Context(), fleet.Patience)
	defer cancel()
	_ = h.process.Signal(syscall.SIGTERM) // Wait tells how it ended
	if code, err := h.process.Wait(ctx); code != 0 || err != nil {
		h.Fleet.T.Fatalf("the proxy ends with %d, %v", code, err)
	}
}

// AwaitLog waits for a text after the one that it last found.
func (h *Host) AwaitLog(text string) {
	h.Fleet.T.Helper()
	h.Fleet.Eventually("the proxy logs "+text, func(context.Context) error {
		before, _, found := strings.Cut(h.Log()[h.read:], text)
		if !found {
			return fmt.Errorf("it logs %q", before)
		}
		h.read += len(before) + len(text)
		return nil
	})
}

// Puts waits until stock etcdctl writes with the settings that the proxy prints.
func (h *Host) Puts() {
	h.Fleet.T.Helper()
	terminal.At(h.Fleet, h.Board).Says(`eval "$(agent proxy web --env sh)"; cd /; etcdctl put key value`, 0, "OK")
}

func (h *Host) client() *clientv3.Client {
	t := h.Fleet.T
	identity, err := workload.Identity(h.Fleet.Must(h.Board, "agent", "proxy", fleet.ExportDir, "--env", "sh"), h.ReadFile)
	if err != nil {
		t.Fatal(err)
	}
	client, err := workload.Client(t.Context(), h.Dial, identity, 5*time.Second, []string{"https://127.0.0.1:2379"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// Hold takes a lock and opens a watch. still waits until that watch shows a write under that lock.
func (h *Host) Hold() (still func(when string)) {
	t, client := h.Fleet.T, h.client()
	h.Puts()
	session, err := concurrency.NewSession(client, concurrency.WithTTL(180))
	if err != nil {
		t.Fatal(err)
	}
	lock := concurrency.NewMutex(session, fmt.Sprint("lock", session.Lease()))
	if err := lock.Lock(t.Context()); err != nil {
		t.Fatal(err)
	}
	watch := client.Watch(t.Context(), "held", clientv3.WithRev(lock.Header().Revision), clientv3.WithProgressNotify())
	return func(when string) {
		t.Helper()
		h.Fleet.Eventually("the lock and the watch last: "+when, func(ctx context.Context) error {
			r, err := client.Txn(ctx).If(lock.IsOwner()).Then(clientv3.OpPut("held", when)).Commit()
			if err != nil || !r.Succeeded {
				return fmt.Errorf("no write under the lock: %v", err)
			}
			for {
				select {
				case <-ctx.Done():
					return ctx.Err()
				case w, open := <-watch:
					if !open {
						return fmt.Errorf("the watch has ended")
					}
					if n := len(w.Events); n > 0 && w.Events[n-1].Kv.ModRevision >= r.Header.Revision {
						return nil
					}
				}
			}
		})
	}
}

// MustServeNobody has clients connect and read all the time while do runs. Then etcdctl must fail too.
func (h *Host) MustServeNobody(do func()) {
	ctx, cancel := context.WithCancel(h.Fleet.T.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer cancel()
	for range 8 {
		client := h.client()
		clients.Go(func() {
			defer client.Close()
			for ; ctx.Err() == nil; time.Sleep(10 * time.Millisecond) {
				if r, err := client.Get(ctx, "key", clientv3.WithSerializable()); err == nil {
					h.Fleet.T.Errorf("a client reached cluster %x", r.Header.ClusterId)
					return
				}
			}
		})
	}
	do()
	const read = `vars=$(agent proxy web --env sh) && eval "$vars" &&
		etcdctl get key --consistency s --command-timeout 2s`
	if out, stderr, _ := h.Exec(ctx, "sh", "-c", terminal.Env+read); !strings.Contains(stderr, "deadline exceeded") {
		h.Fleet.T.Errorf("etcdctl was not turned away: %s%s", out, stderr)
	}
}

// NewHost gives the lab's last machine a certificate.
func NewHost(f *fleet.Fleet, issuer *boards.Board, flags ...string) *Host {
	h := &Host{Board: f.Board(len(f.Boards())), Fleet: f}
	f.Export(issuer, h.Board, flags...)
	return h
}
