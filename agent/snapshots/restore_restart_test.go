package snapshots

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"muster/agent/control"
	"muster/bootstrap/etcd"
	"muster/internal/testport"
)

// cutRequests puts a proxy before the member. It breaks the connections of as many requests for keys as the result
// says, as a member does that stops. The member may still carry them out.
func (b *busyCluster) cutRequests() *atomic.Int32 {
	listener, err := net.Listen("tcp", testport.Next().String())
	if err != nil {
		b.t.Fatal(err)
	}
	b.t.Cleanup(func() { listener.Close() })
	cuts, address := new(atomic.Int32), strings.TrimPrefix(b.to.Endpoints[0], "http://")
	b.to.Endpoints = []string{"http://" + listener.Addr().String()}
	serve := func(client net.Conn) {
		defer client.Close()
		member, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		defer member.Close()
		go func() { _, _ = io.Copy(client, member) }()
		for buffer := make([]byte, 1<<20); err == nil; {
			var n int
			if n, err = client.Read(buffer); bytes.Contains(buffer[:n], []byte("k0")) && cuts.Add(-1) >= 0 {
				client.Close()
			}
			_, _ = member.Write(buffer[:n])
		}
		<-b.t.Context().Done()
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go serve(client)
		}
	}()
	return cuts
}

func TestRestore_OutlastsBrokenRequests(t *testing.T) {
	const many = 4 // more than etcd's client repeats by itself
	for _, step := range []string{"reads", "writes", "resumed writes"} {
		t.Run(step, func(t *testing.T) {
			b := newBusyCluster(t)
			cuts, r := b.cutRequests(), RestoreJob{Request: control.Restoring{From: b.snapshot}}
			run := func() (control.Restored, error) { return b.store.Restore(t.Context(), b.to, r) }
			switch step {
			case "reads":
				cuts.Store(many)
			case "writes":
				r.Unfinished.Saved = func(control.Snapshot, string) { cuts.Store(many) }
			default:
				rest := b.stoppedRestore(r.Request)
				cuts.Store(many)
				run = func() (control.Restored, error) { return b.store.Resume(t.Context(), b.to, rest, false) }
			}
			if done, err := run(); err != nil || done.Returned != 302 || done.Left != 0 || cuts.Load() > 0 {
				t.Fatalf("%+v, %v; %d cuts are left", done, err, cuts.Load())
			}
			b.mustHold("restored", b.old)
		})
	}
}

func TestRestore_RepeatsOnlyWhatARestartBroke(t *testing.T) {
	to, _ := cluster(t)
	for _, c := range []struct {
		cluster     string
		first, want error
	}{
		{"", rpctypes.ErrStopped, nil},
		{"", rpctypes.ErrLeaderChanged, nil},
		{"", rpctypes.ErrGRPCNoLeader, nil},
		{"", rpctypes.ErrCorrupt, rpctypes.ErrCorrupt},
		{"", io.ErrShortWrite, io.ErrShortWrite},
		{"another", rpctypes.ErrStopped, etcd.ErrReplaced},
	} {
		to.Cluster = c.cluster
		now, err := to.dialPatiently()
		if err != nil {
			t.Fatal(err)
		}
		defer now.Close()
		x, next := &restorer{now: now, plan: &plan{}}, fmt.Errorf("write keys: %w", c.first)
		err = x.retryWrite(t.Context(), func() (err error) {
			err, next = next, nil
			return err
		})
		if !errors.Is(err, c.want) {
			t.Errorf("after %v: %v, want %v", c.first, err, c.want)
		}
	}
}
