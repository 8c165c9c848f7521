package snapshots

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/agent/control"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// smallCluster is a member with a quota of 16 MiB.
func smallCluster(t *testing.T) *busyCluster {
	b := &busyCluster{t: t, store: NewStore(t.TempDir())}
	b.to, b.c = cluster(t, func(c *etcd.Config) { c.QuotaBytes = 16 << 20 })
	return b
}

// fill writes keys whose names and values have so many bytes, and returns the revision.
func (b *busyCluster) fill(prefix string, keys, name, value int) (revision int64) {
	var puts []clientv3.Op
	for i := range keys {
		puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%0*d", prefix, name-len(prefix), i), strings.Repeat("v", value)))
	}
	for chunk := range slices.Chunk(puts, max(min(128, 1<<20/(name+value)), 1)) {
		revision = b.do(chunk...)
	}
	// A restore first goes by the bytes in use, which lag until etcd's next commit.
	for tick, end := time.Tick(20*time.Millisecond), time.Now().Add(time.Minute); ; <-tick {
		s, err := b.c.Status(b.t.Context(), b.c.Endpoints()[0])
		if err == nil && s.DbSizeInUse >= int64(keys*(name+value)) {
			return revision
		} else if time.Now().After(end) {
			b.t.Fatalf("the bytes in use lack the keys: %v, %v", s, err)
		}
	}
}

func (b *busyCluster) take() string {
	b.t.Helper()
	taken, err := b.store.Take(b.t.Context(), b.to)
	if err != nil {
		b.t.Fatal(err)
	}
	return taken.Name
}

func (b *busyCluster) drop(prefix string) { b.do(clientv3.OpDelete(prefix, clientv3.WithPrefix())) }

func (b *busyCluster) mustRefuse(r RestoreJob, words ...string) {
	b.t.Helper()
	before := b.do(clientv3.OpGet("k"))
	for _, r.Request.Check = range []bool{true, false} {
		done, err := b.store.Restore(b.t.Context(), b.to, r)
		if (err == nil) != r.Request.Check || strings.Contains(done.Refusal, "--compact") ||
			slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(done.Refusal, w) }) {
			b.t.Fatalf("check %v: %+v, %v; want a refusal with %q", r.Request.Check, done, err, words)
		}
	}
	if after := b.do(clientv3.OpGet("k")); after != before {
		b.t.Errorf("a refused restore has written %d revisions", after-before)
	}
}

// Voters of 4 MiB hold 5468 keys with short names, and 390 leases.
func TestRestore_RefusesTooManyKeys(t *testing.T) {
	b := smallCluster(t)
	revision := b.fill("a/", 1000, 400, 1)
	b.drop("a/")
	b.fill("b/", 1000, 400, 1)
	r := RestoreJob{Request: control.Restoring{Revision: revision, Missing: true}, Voters: smallVoters(4)}
	b.mustRefuse(r, "5833 keys", "pi can hold only 5468", "agent snapshot save FILE", fmt.Sprint("--revision ", revision))

	// The remedy: the snapshot outlasts the history, and a part fits.
	r.Request.From, r.Request.Prefix = b.take(), "a/"+strings.Repeat("0", 395)+"1"
	if _, err := b.c.Compact(t.Context(), b.do(clientv3.OpGet("k"))); err != nil {
		t.Fatal(err)
	}
	if done, err := b.store.Restore(t.Context(), b.to, r); err != nil || done.Returned != 100 {
		t.Errorf("a part: %+v, %v", done, err)
	}
}

func TestRestore_RefusesTooManyLeases(t *testing.T) {
	b := smallCluster(t)
	var leases []clientv3.LeaseID
	for i := range 100 {
		lease, err := b.c.Grant(t.Context(), 3600)
		if err != nil {
			t.Fatal(err)
		}
		leases = append(leases, lease.ID)
		b.do(clientv3.OpPut(fmt.Sprint("a/", i), "", clientv3.WithLease(lease.ID)))
	}
	r := RestoreJob{Request: control.Restoring{From: b.take()}, Voters: smallVoters(1)}
	b.drop("a/")
	if done, err := b.store.Restore(t.Context(), b.to, r); err != nil || done.Returned != 100 {
		t.Fatalf("leases that the cluster has already: %+v, %v", done, err)
	}
	for _, id := range leases[:10] {
		if _, err := b.c.Revoke(t.Context(), id); err != nil {
			t.Fatal(err)
		}
	}
	b.mustRefuse(r, "100 leases", "pi can hold only 97")
}

// A lease on voters of 1 MiB holds 199 keys. Those that it has already count too.
func TestRestore_RefusesTooManyKeysOnOneLease(t *testing.T) {
	b := smallCluster(t)
	lease, err := b.c.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	put := func(prefix string) int64 {
		var puts []clientv3.Op
		for i := range 120 {
			puts = append(puts, clientv3.OpPut(fmt.Sprint(prefix, i), "", clientv3.WithLease(lease.ID)))
		}
		return b.do(puts...)
	}
	r := RestoreJob{Request: control.Restoring{Revision: put("a/"), Missing: true}, Voters: smallVoters(1)}
	b.drop("a/")
	put("b/")
	b.mustRefuse(r, "240 keys on one lease", "pi can hold only 199")
	b.drop("b/")
	if done, err := b.store.Restore(t.Context(), b.to, r); err != nil || done.Returned != 120 {
		t.Errorf("with room on the lease: %+v, %v", done, err)
	}
}

// The restore must not make room by taking newer keys from the lease.
func TestRestore_MakesNoRoomOnAFullLease(t *testing.T) {
	b := smallCluster(t)
	lease, err := b.c.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	put := func(prefix string, keys int) (revision int64) {
		for i := range keys {
			revision = b.do(clientv3.OpPut(fmt.Sprint(prefix, i), "", clientv3.WithLease(lease.ID)))
		}
		return revision
	}
	put("stays/", 189)
	revision := put("a/", 10)
	b.drop("a/")
	put("b/", 10)
	r := RestoreJob{Request: control.Restoring{Revision: revision}, Voters: smallVoters(1)}
	b.mustRefuse(r, "209 keys on one lease", "pi can hold only 199")
	b.drop("b/")
	if done, err := b.store.Restore(t.Context(), b.to, r); err != nil || done.Returned != 10 {
		t.Errorf("up to the last key of the lease: %+v, %v", done, err)
	}
}

// A long name on the lease counts as several keys, also if the restore does not write that key.
func TestRestore_CountsLongNamesOnALease(t *testing.T) {
	b := smallCluster(t)
	lease, err := b.c.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	revision := b.do(clientv3.OpPut("a", "", clientv3.WithLease(lease.ID)))
	b.drop("a")
	for i := range 37 {
		b.do(clientv3.OpPut(fmt.Sprintf("%01000d", i), "", clientv3.WithLease(lease.ID)))
	}
	b.mustRefuse(RestoreJob{Request: control.Restoring{Revision: revision, Missing: true}, Voters: smallVoters(1)},
		"202 keys on one lease", "pi can hold only 199")
}

// Each of these values takes a page of its own, which is twice their size.
func TestRestore_CountsOverhead(t *testing.T) {
	large := &busyCluster{t: t, store: NewStore(t.TempDir())}
	large.to, large.c = cluster(t)
	large.fill("a/", 4200, 16, 2100)
	b := smallCluster(t)
	b.store = large.store
	b.mustRefuse(RestoreJob{Request: control.Restoring{From: large.take()}}, "etcd.quota is 16MiB")
}

// The keys fit before and afterwards, but not together.
func TestRestore_DeletesFirstWhereRoomIsShort(t *testing.T) {
	b := smallCluster(t)
	revision := b.fill("a/", 1000, 400, 1)
	want := b.keys()
	b.drop("a/")
	before := b.fill("b/", 1000, 400, 1)
	done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{Revision: revision},
		Voters: smallVoters(4)})
	if err != nil {
		t.Fatalf("%+v, %v", done, err)
	}
	b.mustHold("restored", want)
	for at := b.do(clientv3.OpGet("k")); at > before; at-- {
		r, err := b.c.Get(t.Context(), "", clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithRev(at))
		if err != nil || r.Count*bootstrap.IndexMemory(400)/bootstrap.KeyMemory >= bootstrap.LoadLimit(4<<20).Keys {
			t.Fatalf("revision %d has %v, %v", at, r, err)
		}
	}
}

// All history goes, and a lease ends, after the comparison.
func TestRestore_NeedsNoHistoryOnceItWrites(t *testing.T) {
	b := smallCluster(t)
	b.fill("a/", 300, 16, 1)
	want := b.keys()
	lease, err := b.c.Grant(t.Context(), 3600)
	if err != nil {
		t.Fatal(err)
	}
	revision := b.do(clientv3.OpPut("a/lock", "", clientv3.WithLease(lease.ID)))
	b.drop("a/")
	done, err := b.store.Restore(t.Context(), b.to, RestoreJob{Request: control.Restoring{Revision: revision},
		Unfinished: Unfinished{Saved: func(control.Snapshot, string) {
			if _, err := b.c.Revoke(t.Context(), lease.ID); err != nil {
				t.Fatal(err)
			}
			if _, err := b.c.Compact(t.Context(), b.do(clientv3.OpGet("k")), clientv3.WithCompactPhysical()); err != nil {
				t.Fatal(err)
			}
		}}})
	if err != nil || done.Returned != 300 || done.Expired != 1 {
		t.Fatalf("%+v, %v", done, err)
	}
	b.mustHold("restored", want)
}

func TestWithRoom(t *testing.T) {
	lost := errors.New("no answer")
	for _, c := range []struct {
		answers []error // the last one repeats
		want    error
		unsure  int
	}{
		{[]error{lost, nil}, lost, 0},
		{[]error{etcd.ErrNoRoom, etcd.ErrNoRoom, nil}, nil, 0},
		{[]error{etcd.ErrNoRoom, lost, nil}, nil, 1},
		{[]error{etcd.ErrNoRoom, etcd.ErrLeaseEnded, nil}, etcd.ErrLeaseEnded, 0},
		{[]error{etcd.ErrNoRoom}, etcd.ErrNoRoom, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			x, tries := &restorer{plan: &plan{}}, 0
			err := x.withRoom(t.Context(), func() error {
				tries++
				return c.answers[min(tries, len(c.answers))-1]
			})
			if !errors.Is(err, c.want) || x.unsure != c.unsure {
				t.Errorf("%v: %v, unsure up to %d", c.answers, err, x.unsure)
			}
		})
	}
}

// A lease has ended since the restore asked for it.
func TestRestore_OutlastsALease(t *testing.T) {
	b := smallCluster(t)
	now, err := b.to.dial(b.to.Endpoints)
	if err != nil {
		t.Fatal(err)
	}
	defer now.Close()
	x := &restorer{now: now, plan: &plan{}, done: &control.Restored{Returned: 2}}
	err = x.commit(t.Context(), []etcd.Write{{Key: []byte("lock"), Lease: 7}, {Key: []byte("k"), Value: []byte("v")}})
	if err != nil || x.done.Returned != 1 || x.done.Expired != 1 {
		t.Fatalf("%+v, %v", x.done, err)
	}
	b.mustHold("restored", map[string]string{"k": "v"})
}

func TestStoredSizeIsNearTheTruth(t *testing.T) {
	for _, value := range []int{0, 300, 1300, 2100, 5000, 100_000} {
		b := smallCluster(t)
		keys := min(10_000, 4<<20/(value+1))
		b.fill("a/", keys, 20, value)
		taken, err := b.store.Take(t.Context(), b.to)
		guess := int64(keys) * etcd.Key{Name: make([]byte, 20), Value: make([]byte, value)}.
			StoredSize(int64(os.Getpagesize()))
		if err != nil || guess < taken.InUse*90/100 || guess > taken.InUse*120/100 {
			t.Errorf("values of %d bytes: %d bytes are expected, and %d are in use: %v", value, guess, taken.InUse, err)
		}
	}
}
