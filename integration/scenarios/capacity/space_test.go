package capacity

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/diagnosis"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestSpaceFull_Bursts adds keys until etcd refuses them and deletes them: with all voters, with one that is off, and
// after that one has returned with its old file. Nobody compacts or defragments.
func TestSpaceFull_Bursts(t *testing.T) {
	f := fleet.New(t, 3)
	_, c := f.Found(fill.SmallQuota(3, 3))
	w, client, off := f.Write(c.Voters...), f.LocalClient(c.Leader), c.Followers[0]
	f.Etcdctl(c.Leader, "put", "kept", "1")
	burst := func() {
		useUpQuota(f, client, fill.Key)
		f.Etcdctl(c.Leader, "del", "--prefix", fill.Prefix)
		t.Logf("writes resume after %v", f.AwaitWrites(client))
	}
	burst()
	f.MustRemember(c.Leader, "space/compact", "space/defragment", "space/clear-space")

	id := f.Members(c.Leader).IDOf(off)
	off.PowerCut()
	raiseNoSpace(f, client, id)
	t.Logf("the alarm of a member that is off is cleared after %v", f.AwaitWrites(client))
	burst()
	f.Start(off)
	f.Await("all are back", f.Boards(), outside.Settled(3, 0))
	burst()

	f.Await("none speaks of it any more", f.Boards(), outside.Settled(3, 0), outside.SaysNothingOf("quota"))
	w.Stop()
	f.MustHold(off, "kept", "1")
	f.MustNeverHaveHeld(f.Boards()...)
	f.MustKeep(0, f.Boards()...)
	f.SameData(c.Leader)
}

// TestSpaceFull_LiveData fills the quota with keys, and follows each of the two remedies.
func TestSpaceFull_LiveData(t *testing.T) {
	testtier.Long(t)
	for _, voters := range []int{1, 3} {
		t.Run(fmt.Sprint(voters, " voters"), func(t *testing.T) {
			f := fleet.New(t, voters+1)
			p, c := f.Found(fill.SmallQuota(voters+1, voters))
			client := f.LocalClient(c.Leader)
			filled := func() {
				c = fill.Hoard(f, client)
				f.Await("all name both remedies", f.Boards(),
					outside.Reports("space/live-data"), outside.Advises("agent delete PREFIX", "agent profile set etcd.quota="),
					outside.SaysNothingOf("disarm"))
			}
			filled()
			if _, said, code := c.Standbys[0].Run(t.Context(), "snapshot", "export", "--warn-after", "0", "--", "wc",
				"-c"); code != 0 || strings.Contains(said, "instead") {
				t.Errorf("no verified snapshot before the keys are deleted: exit code %d: %s", code, said)
			}
			f.Must(c.Standbys[0], "agent", "delete", "--yes", fill.Prefix)
			t.Logf("writes resume %v after the keys were deleted", f.AwaitWrites(client))
			tasks := spaceEvents(f, c.Leader, "defragment")
			if n := len(tasks); n <= voters || !strings.Contains(tasks[n-1], c.Leader.Hostname) {
				t.Errorf("want all voters defragmented, and the leader %s last: %q", c.Leader.Hostname, tasks)
			}

			filled()
			p.Quota = "32MiB"
			for _, b := range f.Boards() {
				b.WriteFile(fleet.ProfilePath, p.YAML(), 0o600) // `join --foreground` installs it at each restart
				f.Must(b, "agent", "service", "restart", "--no-wait")
			}
			f.Await("the raised quota ends the alarm", f.Boards(), outside.Settled(voters, 1),
				outside.SaysNothingOf("quota"), diagnosis.Lacks("restart/asked"))
			f.AwaitWrites(client)
			f.MustHold(c.Leader, fill.Key(0), strings.Repeat("x", fill.LargeValue))
			f.MustHaveRestartedOneByOne(c.Voters)
			f.SameData(c.Leader)
		})
	}
}

// TestSpaceFull_ByOrder leaves the work to the owner, who follows the hint. The alarm of a member that was removed long
// ago goes with the others.
func TestSpaceFull_ByOrder(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	p := fill.SmallQuota(3, 3)
	p.SpaceByOrder = true
	_, c := f.Found(p)
	client := f.LocalClient(c.Leader)
	useUpQuota(f, client, func(int) string { return fill.Prefix })
	raiseNoSpace(f, client, 0xdead)
	f.Await("the leader holds", f.Pick(c.Leader.Index), outside.HoldsIn("space/full"))
	f.Await("all name the steps", f.Boards(), outside.Advises("agent etcdctl compact REVISION", "agent etcdctl defrag --cluster"))
	f.Eventually("all have logged the alarm", func(context.Context) error {
		for _, b := range f.Boards() {
			if !fill.SawAlarm(b) {
				return fmt.Errorf("%s has not", b.Hostname)
			}
		}
		return nil
	})
	first, err := client.Get(t.Context(), fill.Prefix, clientv3.WithRev(2))
	if err != nil {
		t.Fatalf("the history is gone: %v", err)
	}
	f.Etcdctl(c.Leader, "compact", fmt.Sprint(first.Header.Revision))
	f.Etcdctl(c.Leader, "defrag", "--cluster")
	f.AwaitWrites(client)
}

// TestSpaceFull_NoFreeDisk leaves a follower's disk no room for the copy.
func TestSpaceFull_NoFreeDisk(t *testing.T) {
	testtier.Extended(t)
	f := fleet.New(t, 3)
	small := f.Board(3)
	small.PowerCut()
	small.GiveDisk(256)
	small.PowerOn()
	f.Found(fill.SmallQuota(3, 3))
	f.MoveLeader(f.Board(1), f.Boards()...)
	free := strings.Fields(f.Must(small, "df", "--output=avail", "-m", fleet.StateDir))[1]
	f.Must(small, "sh", "-c", `fallocate -l $(($1 - 58))M "$2"`, "sh", free, fleet.StateDir+"other")
	client := f.LocalClient(f.Board(1))
	fill.Hoard(f, client)
	f.Etcdctl(f.Board(1), "del", "--prefix", fill.Prefix)
	f.Await("all name the disk", f.Boards(), diagnosis.Warns("space/cramped", small.Hostname))
	f.Must(small, "rm", fleet.StateDir+"other")
	f.AwaitWrites(client)
	if crashes := fleet.Crashes(small.Log()); len(crashes) > 0 {
		t.Error(crashes)
	}
}

// TestSpaceLoose_WarnsAndShrinks stops just below the quota: every board warns, and the file shrinks once the keys and
// their history are gone. Each member restarts for that, unless it is the only voter.
func TestSpaceLoose_WarnsAndShrinks(t *testing.T) {
	testtier.Long(t)
	for _, data := range []struct {
		name, quota string
		bytes, kept int64
		voters      int
	}{
		{"little data", "16MiB", 16 << 20, 0, 3},
		{"much data", "64MiB", 64 << 20, 34 << 20, 3},
		{"one voter", "16MiB", 16 << 20, 0, 1},
	} {
		t.Run(data.name, func(t *testing.T) {
			f := fleet.New(t, data.voters+1)
			_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: data.voters + 1, Voters: data.voters, Quota: data.quota})
			client := f.LocalClient(c.Leader)
			value := fill.NearQuota(f, client, data.bytes)
			f.Await("all warn", f.Boards(), outside.Reports("space"), outside.Advises("agent profile set etcd.quota="))
			diagnosis.Await(f.Within(fleet.UntilTold), "so too", c.Standbys, diagnosis.Finds("space", "80%"), diagnosis.Count("broken", 0))

			gone, err := client.Delete(t.Context(), fill.Key(int(data.kept)/len(value)), clientv3.WithFromKey())
			if err != nil {
				t.Fatal(err)
			}
			f.Etcdctl(c.Leader, "compact", fmt.Sprint(gone.Header.Revision))
			w := f.Write(c.Voters...)
			f.Within(time.Minute+2*fleet.Patience).Await("none warns any more", f.Boards(),
				outside.Settled(data.voters, 1), outside.SaysNothingOf("quota"), diagnosis.Lacks("restart/asked"))
			w.Stop()
			for _, b := range c.Voters {
				if data.voters == 1 {
					f.MustHaveBeen("space/loose", b)
				} else if online := spaceEvents(f, b, "defragment"); len(online) > 0 {
					t.Errorf("members were defragmented while they served: %q", online)
				}
			}
			f.MustNeverHaveHeld(f.Boards()...)
			f.SameData(c.Leader)
		})
	}
}

// useUpQuota writes large values until etcd takes no more.
func useUpQuota(f *fleet.Fleet, client *clientv3.Client, key func(int) string) {
	f.T.Helper()
	value := strings.Repeat("x", fill.LargeValue)
	f.Eventually("the quota is used up", func(ctx context.Context) error {
		for n := range 200 {
			if _, err := client.Put(ctx, key(n), value); errors.Is(err, rpctypes.ErrNoSpace) {
				return nil
			} else if err != nil {
				return err
			}
		}
		return errors.New("140 MB were taken")
	})
}

func raiseNoSpace(f *fleet.Fleet, client *clientv3.Client, member uint64) {
	f.T.Helper()
	raise := &etcdserverpb.AlarmRequest{Action: etcdserverpb.AlarmRequest_ACTIVATE, MemberID: member,
		Alarm: etcdserverpb.AlarmType_NOSPACE}
	if _, err := etcdserverpb.NewMaintenanceClient(client.ActiveConnection()).Alarm(f.T.Context(), raise); err != nil {
		f.T.Fatal(err)
	}
}

// spaceEvents returns the texts of a board's events about one kind of maintenance task.
func spaceEvents(f *fleet.Fleet, b *boards.Board, task string) (texts []string) {
	f.T.Helper()
	var events []struct{ Kind, Name, Text string }
	if err := json.Unmarshal([]byte(f.Must(b, "agent", "events", "-o", "json")), &events); err != nil {
		f.T.Fatal(err)
	}
	for _, e := range events {
		if e.Kind == "space" && e.Name == task {
			texts = append(texts, e.Text)
		}
	}
	return texts
}
