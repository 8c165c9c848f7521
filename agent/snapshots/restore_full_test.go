package snapshots

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// fullCluster has the alarm NOSPACE. Since its snapshot, the key "a" was changed and keys below "b/" were added.
func fullCluster(t *testing.T) *busyCluster {
	b := smallCluster(t)
	b.do(clientv3.OpPut("a", "old"))
	b.snapshot = b.take()
	b.do(clientv3.OpPut("a", "new"))
	b.fill("b/", 152, 16, 100_000)
	status, err := b.c.Status(t.Context(), b.c.Endpoints()[0])
	if err == nil {
		_, err = pb.NewMaintenanceClient(b.c.ActiveConnection()).Alarm(t.Context(), &pb.AlarmRequest{
			Action: pb.AlarmRequest_ACTIVATE, MemberID: status.Header.MemberId, Alarm: pb.AlarmType_NOSPACE})
	}
	if err == nil {
		_, err = b.c.Put(t.Context(), "c", "")
	}
	if !errors.Is(err, etcd.ErrNoSpace) {
		t.Fatalf("the alarm does not stand: %v", err)
	}
	return b
}

func TestResume_DeletesFirstUnderNoSpace(t *testing.T) {
	b := fullCluster(t)
	rest := b.stoppedRestore(control.Restoring{From: b.snapshot})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	go func() { // as the boards do, once there is room
		for tick := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-tick {
			if r, err := b.c.Get(ctx, "b/", clientv3.WithPrefix(), clientv3.WithCountOnly()); err == nil && r.Count == 0 {
				_, _ = b.c.AlarmDisarm(ctx, &clientv3.AlarmMember{}) // the next round tries again
			}
		}
	}()
	if done, err := b.store.Resume(ctx, b.to, rest, false); err != nil || contents(t, b.c) != "a=old" {
		t.Errorf("%+v, %v", done, err)
	}
}

// A write that adds nothing is refused under NOSPACE too, and the alarm stays unless the restore deletes enough.
func TestRestore_RefusedIfNoSpaceWouldStay(t *testing.T) {
	b := fullCluster(t)
	b.mustRefuse(RestoreJob{Request: control.Restoring{From: b.snapshot, Prefix: "a"}}, "etcd.quota is 16MiB")
	request := control.Restoring{From: b.snapshot, Prefix: "b/" + strings.Repeat("0", 14)}
	if done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: request}); err != nil || done.Removed != 1 {
		t.Errorf("only a deletion: %+v, %v", done, err)
	}
}
