package restarts

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/boards"
	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/integration/scenarios/internal/halfway"
	"muster/integration/scenarios/internal/proxy"
	"muster/integration/scenarios/internal/rollout"
	"muster/internal/testtier"
)

// mustOutlastACut cuts the power, and wants the files below dir as they were. No program runs afterwards.
func mustOutlastACut(f *fleet.Fleet, b *boards.Board, dir string) {
	f.T.Helper()
	const list = `find "$0" -printf '%p %U:%G %m\n' | sort; find "$0" -type f -exec cksum {} + | sort`
	before := f.Must(b, "sh", "-c", list, dir)
	b.PowerCut()
	b.PowerOn()
	if after := f.Must(b, "sh", "-c", list, dir); after != before {
		f.T.Errorf("before the power cut:\n%s\nafter it:\n%s", before, after)
	}
}

// statOn describes a file of a board that is on; the zero value says that there is none.
func statOn(b *boards.Board, name string) (s syscall.Stat_t) {
	if path, err := b.HostPath(name); err == nil {
		_ = syscall.Stat(path, &s)
	}
	return s
}

// The state directory has a disk of its own, so that its syncs save nothing on the medium.
func TestCut_AroundACopyToTheMedium(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveCard()
	b.GiveDisk(512)
	b.PowerOn()
	const medium = "/var/lib/stick"
	f.Must(b, "mkdir", medium)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1, BackupTo: medium})
	f.Eventually("a key is written", f.Accepts(b, "key", "value"))
	f.Must(b, "agent", "snapshot", "save")
	mustOutlastACut(f, b, medium)
	dir := medium + "/" + b.Hostname
	f.Must(b, "sh", "-c", "gzip --test "+dir+"/*-2.db.gz")

	f.Start(b)
	f.Await("back", f.Boards(), outside.Settled(1, 0))
	client, noise := f.LocalClient(b), make([]byte, 1<<20)
	f.AwaitWrites(client)
	for n := range 16 {
		rand.Read(noise)
		if _, err := client.Put(t.Context(), fill.Key(n), string(noise)); err != nil {
			t.Fatal(err)
		}
	}
	copies := func() []string {
		return strings.Fields(f.Must(b, "sh", "-ec", `cd "$0"; gzip --test *.db.gz; cksum *.db.gz`, dir))
	}
	// On a busy machine the copy may end before the power does.
	for try, torn := 0, false; !torn; try++ {
		if try == 10 {
			t.Fatal("no power cut has met a copy")
		}
		before := copies()
		f.Eventually("a key is written", f.Accepts(b, "key", "value"))
		save := b.Start("snapshot", "save")
		f.Poll(time.Millisecond, func() bool {
			select {
			case <-save.Done():
				return true
			default:
				return statOn(b, dir+"/packed.part").Size > 1<<20 // the first piece is synced
			}
		})
		b.PowerCut()
		b.PowerOn()
		t.Log("a power cut has left", b.List(dir))
		torn = fleet.HasFile(b, dir+"/packed.part")
		if after := copies(); torn && !slices.Equal(after, before) {
			t.Fatalf("the copies were %q, and are %q", before, after)
		}
		f.Start(b)
		f.Await("back", f.Boards(), outside.Settled(1, 0))
		f.Eventually("the copy is made without a command", func(context.Context) error {
			if left := b.List(dir); fleet.HasFile(b, dir+"/packed.part") || slices.Equal(copies(), before) {
				return fmt.Errorf("the medium has %q", left)
			}
			return nil
		})
	}
}

func TestPowerCut_DuringASaveToAFile(t *testing.T) {
	testtier.Long(t)
	const file = "/var/lib/lab.db"
	f := fleet.New(t, 1)
	b := f.Board(1)
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	f.Etcdctl(b, "put", "key", "value")
	// On a busy machine the save may end before it is stopped.
	for try := 0; !fleet.HasFile(b, file+".part"); try++ {
		if try == 20 {
			t.Fatal("no save was stopped halfway")
		}
		f.Must(b, "rm", "-f", file)
		save := b.Start("snapshot", "save", file)
		f.Poll(time.Millisecond, func() bool { return fleet.HasFile(b, file+".part") || fleet.HasFile(b, file) })
		_ = save.Suspend()
		f.Must(b, "sync", "-f", "/var/lib")
		if !fleet.HasFile(b, file+".part") {
			_ = save.Signal(syscall.SIGCONT)
			<-save.Done()
		}
	}
	if _, said, code := b.Exec(t.Context(), "agent", "snapshot", "save", file); code != 1 ||
		!strings.Contains(said, "is already writing") {
		t.Errorf("a second save at the same time: exit %d: %s", code, said)
	}
	b.PowerCut()
	f.Return(b)
	f.Await("back", f.Boards(), outside.Settled(1, 0))
	if !fleet.HasFile(b, file+".part") {
		t.Fatal("the power cut has left no partial file")
	}
	f.Must(b, "agent", "snapshot", "save", file)
	f.Must(b, "agent", "snapshot", "verify", file)
	if left := strings.TrimSpace(f.Must(b, "sh", "-c", "echo "+file+"*")); left != file {
		t.Errorf("the save has left %s", left)
	}
}

func TestCut_AfterTheProxyHasKeptItsState(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 2)
	f.Board(2).PowerCut()
	f.Board(2).GiveCard()
	f.Board(2).PowerOn()
	_, c := f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1}, f.Board(1))
	h := proxy.NewHost(f, c.Leader)
	h.StartProxy("--state-dir", "/var/lib/proxy/state")
	f.Eventually("the proxy has kept the voter", func(ctx context.Context) error {
		if kept, _, _ := h.Exec(ctx, "sh", "-c", "cat /var/lib/proxy/state/*.json"); !strings.Contains(kept, c.Leader.Address()) {
			return fmt.Errorf("it has kept %q", kept)
		}
		return nil
	})
	h.StopProxy()
	mustOutlastACut(f, h.Board, "/var/lib/proxy")
}

const databaseDir = fleet.StateDir + "etcd/member/snap/"

// hasCopy reports whether a defragmentation's copy lies beside the database.
func hasCopy(b *boards.Board) bool {
	return slices.ContainsFunc(b.List(databaseDir), func(name string) bool { return strings.HasPrefix(name, "db.tmp") })
}

// The only voter has no other board to get its keys from.
func TestCut_AroundADefragmentation(t *testing.T) {
	testtier.Long(t)
	f := fleet.New(t, 1)
	b := f.Board(1)
	b.PowerCut()
	b.GiveCard()
	b.PowerOn()
	f.Found(fleet.Profile{Cluster: "lab", Boards: 1, Voters: 1})
	client, value := f.LocalClient(b), strings.Repeat("x", fill.LargeValue)
	const keys, data = 40, "/var/lib/muster/etcd"
	for n := range keys {
		if _, err := client.Put(t.Context(), fill.Key(n), value); err != nil {
			t.Fatal(err)
		}
	}
	const online, offline = "agent etcdctl defrag --command-timeout 1m", "agent etcdutl defrag --data-dir " + data
	const copying = " >/dev/null 2>&1 & until set -- " + data + `/member/snap/db.tmp.*; [ -e "$1" ]; do kill -0 $! || exit; done`
	for _, script := range []string{online + copying, online, offline + copying, offline} {
		f.Etcdctl(b, "put", "last", script)
		if strings.HasPrefix(script, offline) {
			f.StopAgent(b)
		}
		f.Must(b, "bash", "-c", script)
		b.PowerCut()
		b.PowerOn()
		f.Start(b)
		f.Await("back after "+script, f.Boards(), outside.Settled(1, 0))
		f.MustHold(b, "last", script)
		if hasCopy(b) {
			t.Errorf("after %s the card keeps %q", script, b.List(databaseDir))
		}
		f.MustHold(b, fill.Key(0), value)
		f.MustHold(b, fill.Key(keys-1), value)
	}
	f.MustKeep(0, b)
}

// TestCut_AfterRequestsToTheFleet cuts the power of all boards right after each request, and repeats no command. The
// board that took the request comes back first, so that no other can tell it.
func TestCut_AfterRequestsToTheFleet(t *testing.T) {
	testtier.Extended(t)
	r := &rollout.Rig{Fleet: fleet.New(t, 5, boards.Cards())}
	r.Profile, r.Roles = r.Found(fleet.Profile{Cluster: "lab", Boards: 5, Voters: 3, Quota: "16MiB"})
	f, on := r.Fleet, r.Boards()
	cluster := f.Members(r.Leader).Cluster()
	whole := func(want ...outside.Condition) {
		t.Helper()
		want = append(want, outside.Whole(3, len(on)-3), outside.OneCluster(cluster))
		r.Roles = f.Within(fleet.Vouching+fleet.Patience).AwaitRoles("the fleet is whole", on, want...)
	}
	mustOutlast := func(first *boards.Board, effect ...outside.Condition) {
		t.Helper()
		f.CutAll(first)
		f.Await("it is on the card", f.Pick(first.Index), effect...)
		f.Return(fleet.Without(on, first)...)
		whole(effect...)
	}
	cutInDefragmentations(r, func() { f.CutAll(on...); whole() })

	t.Log("salvage --dismiss")
	h := &halfway.Halfway{Rig: r, Caller: r.Standbys[0], Client: f.LocalClient(r.Leader),
		Keys: 3000, KeySize: 500}
	h.Fill()
	name, _, _ := strings.Cut(f.Must(h.Caller, "agent", "snapshot", "save"), ":")
	r.Expect(r.Leader, 0, nil, "delete", "--yes", "k")
	id := h.Interrupt(h.Losses()["SIGKILL"], "restore", name, "--yes")
	r.Standbys[1].Unplug() // no other board hears of it
	r.Expect(r.Standbys[1], 0, []string{"Dismissed"}, "salvage", "--dismiss", id)
	mustOutlast(r.Standbys[1], outside.SaysNothingOf(id))

	t.Log("leave")
	f.Etcdctl(r.Leader, "put", "written", "before")
	leaver := r.Leader
	on = fleet.Without(on, leaver)
	r.Expect(leaver, 0, nil, "leave", "--yes")
	f.CutAll()
	leaver.Start("run") // "join" would bring it back
	f.Await("it stays out", f.Pick(leaver.Index), outside.InState("leave"))
	f.MustHaveArchived(leaver, 0, "leave")
	f.Return(on...)
	whole()
	f.AwaitMembers("a standby has its seat", r.Leader, fleet.VotersAre(3), fleet.ListsNot(leaver))
	leaver.PowerCut()
	f.Await("it has left", on, fleet.ListsAsOff(map[string]string{leaver.Hostname: "left"}))

	t.Log("forget")
	f.Eventually("it is forgotten", fleet.Forgets(r.Leader, leaver.Hostname))
	mustOutlast(r.Leader, fleet.ListsAsOff(nil))

	t.Log("expel")
	out := r.Standbys[0]
	on = fleet.Without(on, out)
	f.ChangeSecret(r.Leader, "expel", out.Hostname, "--yes")
	mustOutlast(r.Leader, fleet.ListsAsOff(map[string]string{out.Hostname: "left"}))
	f.Return(out)
	f.Await("it is locked out", f.Pick(out.Index), outside.HoldsIn("late"))

	t.Log("an expulsion that the boards finish by themselves")
	out.PowerCut()
	profile := f.Must(r.Leader, "sh", "-c", "agent profile show --join-only --out /run/p.yaml >&2 && cat /run/p.yaml")
	leaver.Wipe()
	f.Join([]byte(profile), leaver)
	on = append(on, leaver)
	whole()
	on = fleet.Without(on, leaver)
	r.Expect(r.Leader, 4, []string{"continue in the background"}, "expel", leaver.Hostname, "--yes", "--timeout", "1ms")
	f.CutAll(on...)
	whole(outside.SecretIs("settled"), fleet.ListsAsOff(map[string]string{out.Hostname: "left", leaver.Hostname: "left"}))
	f.MustHold(r.Leader, "written", "before")
	f.SameData(r.Leader)
}

// cutInDefragmentations makes the voters restart to defragment. It calls cut once a copy is begun, and again once a copy
// has taken the place of a database.
func cutInDefragmentations(r *rollout.Rig, cut func()) {
	const dir, kept = databaseDir, 80
	f, voters, client := r.Fleet, r.Voters, r.LocalClient(r.Leader)
	value := fill.NearQuota(f, client, 16<<20)
	files := map[*boards.Board]uint64{}
	for _, b := range voters {
		files[b] = statOn(b, dir+"db").Ino
	}
	rewritten := func(b *boards.Board) bool { return statOn(b, dir+"db").Ino != files[b] }
	gone, err := client.Delete(f.T.Context(), fill.Key(kept), clientv3.WithFromKey())
	if err != nil {
		f.T.Fatal(err)
	}
	f.Etcdctl(r.Leader, "compact", fmt.Sprint(gone.Header.Revision))
	f.Eventually("the pages are free, which takes a few commits", func(ctx context.Context) error {
		_, err := client.Put(ctx, "commit", "")
		if s, unknown := client.Status(ctx, client.Endpoints()[0]); unknown != nil || s.DbSizeInUse > s.DbSize*2/3 {
			return fmt.Errorf("not yet: %v, %v, %v", s, err, unknown)
		}
		return nil
	})
	for _, reached := range []func(*boards.Board) bool{hasCopy, rewritten} {
		loose := slices.DeleteFunc(slices.Clone(voters), rewritten)
		f.Poll(time.Millisecond, func() bool {
			i := slices.IndexFunc(loose, func(b *boards.Board) bool { return reached(b) || rewritten(b) })
			if i >= 0 {
				loose[i].PowerCut()
				loose[i].PowerOn()
				f.T.Logf("board %d is left with %q; rewritten: %t", loose[i].Index, loose[i].List(dir), rewritten(loose[i]))
			}
			return i >= 0 || len(loose) == 0
		})
		cut()
	}
	f.Within(3*fleet.Patience).Eventually("all voters are defragmented", func(context.Context) error {
		if loose := slices.DeleteFunc(slices.Clone(voters), rewritten); len(loose) > 0 {
			return fmt.Errorf("%d are not", len(loose))
		}
		return nil
	})
	r.Roles = f.AwaitRoles("none warns", f.Boards(), outside.Settled(3, 2),
		outside.SaysNothingOf("quota", "needs to restart", "must restart"))
	f.MustHold(r.Leader, fill.Key(0), value)
	f.MustHold(r.Leader, fill.Key(kept-1), value)
	f.SameData(r.Leader)
	f.MustKeep(0, voters...)
	if slices.ContainsFunc(voters, hasCopy) {
		f.T.Error("a card keeps an unfinished copy")
	}
	r.Expect(r.Leader, 0, nil, "delete", "--yes", "--compact", fill.Prefix)
}
