package integration

import (
	"context"
	"errors"
	"strings"
	"testing"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
	"muster/integration/outside"
)

// TestAlarms_AreNamed raises NOSPACE: while it stands, every board says so.
func TestAlarms_AreNamed(t *testing.T) {
	f := fleet.New(t, 4)
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 4, Voters: 3, Quota: "16MiB"})
	w := f.Write(c.Voters...)
	client := localClient(f, c.Leader)

	fill(f, client)
	f.Await("all say that there is no space", f.Boards(), outside.Says("quota", "agent etcdctl alarm disarm"))
	f.Show("with the database at its quota", f.Boards()...)
	free(f, client)
	f.Await("none says so any more", f.Boards(), outside.Settled(3, 1), outside.SaysNothingOf("quota"))
	more := w.Acknowledged() + 50
	f.Eventually("writes go on", w.Reaches(more))
	w.Stop()
	f.MustKeep(0, f.Boards()...)
	f.SameData(c.Leader)
}

const ballast = "ballast/"

// fill writes until etcd takes no more.
func fill(f *fleet.Fleet, client *clientv3.Client) {
	f.T.Helper()
	f.Eventually("the quota is used up", func(ctx context.Context) error {
		for n := range 64 {
			_, err := client.Put(ctx, ballast+string(rune('a'+n%26)), strings.Repeat("x", 1<<20))
			if errors.Is(err, rpctypes.ErrNoSpace) {
				return nil
			}
			if err != nil {
				return err
			}
		}
		return errors.New("64 MiB were taken")
	})
}

// free does what an owner does then: throws away, compacts, defragments each member and disarms.
func free(f *fleet.Fleet, client *clientv3.Client) {
	f.T.Helper()
	f.Eventually("space is made and the alarm disarmed", func(ctx context.Context) error {
		gone, err := client.Delete(ctx, ballast, clientv3.WithPrefix())
		if err != nil {
			return err
		}
		_, err = client.Compact(ctx, gone.Header.Revision, clientv3.WithCompactPhysical())
		if err != nil && !errors.Is(err, rpctypes.ErrCompacted) {
			return err
		}
		members, err := client.MemberList(ctx)
		if err != nil {
			return err
		}
		for _, m := range members.Members {
			if _, err := client.Defragment(ctx, m.ClientURLs[0]); err != nil {
				return err
			}
		}
		_, err = client.AlarmDisarm(ctx, &clientv3.AlarmMember{})
		return err
	})
}
