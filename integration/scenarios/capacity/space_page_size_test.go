package capacity

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
	clientv3 "go.etcd.io/etcd/client/v3"

	"muster/integration/fleet"
	"muster/integration/outside"
	"muster/integration/scenarios/internal/fill"
	"muster/internal/testtier"
)

// TestSpaceFull_OtherPageSize ends NOSPACE on files from a board with larger pages. Their data takes two thirds of the
// quota, and would exceed it with the pages of this system.
func TestSpaceFull_OtherPageSize(t *testing.T) {
	testtier.Long(t)
	const quota, kept, perTxn = 16 << 20, 11 << 20, 128
	f := fleet.New(t, 3)
	f.Found(fill.SmallQuota(3, 3))
	for _, b := range f.Boards() {
		f.StopAgent(b)
	}
	for _, b := range f.Boards() {
		b.Edit(fleet.StateDir+"etcd/member/snap/db", func(data []byte) []byte { return withLargerPages(t, data) })
		f.Start(b)
	}
	c := f.AwaitRoles("all are back", f.Boards(), outside.Settled(3, 0))
	client, value := f.LocalClient(c.Leader), strings.Repeat("x", os.Getpagesize()/2+2)
	for n := 0; n*len(value) < kept*7/8; {
		var puts []clientv3.Op
		for range perTxn {
			puts, n = append(puts, clientv3.OpPut(fmt.Sprint("kept/", n), value)), n+1
		}
		if _, err := client.Txn(t.Context()).Then(puts...).Commit(); err != nil {
			t.Fatal(err)
		}
	}
	fill.NearQuota(f, client, quota*11/10)
	raiseNoSpace(f, client, f.Members(c.Leader).IDOf(c.Leader))
	f.Etcdctl(c.Leader, "del", "--prefix", fill.Prefix)
	t.Logf("writes resume after %v", f.Within(3*fleet.Patience).AwaitWrites(client))
	f.Await("none speaks of it any more", f.Boards(), outside.Settled(3, 0), outside.SaysNothingOf("quota"))
	f.MustHold(c.Leader, "kept/0", value)
	f.SameData(c.Leader)
}

// withLargerPages returns a database with four times this system's page size.
func withLargerPages(t *testing.T, data []byte) []byte {
	path := filepath.Join(t.TempDir(), "db")
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	from, err := bolt.Open(path, 0o600, &bolt.Options{ReadOnly: true})
	if err != nil {
		t.Fatal(err)
	}
	defer from.Close()
	to, err := bolt.Open(path+".new", 0o600, &bolt.Options{PageSize: 4 * os.Getpagesize(), NoFreelistSync: true})
	if err == nil {
		err = errors.Join(bolt.Compact(to, from, 0), to.Close())
	}
	if err == nil {
		data, err = os.ReadFile(path + ".new")
	}
	if err != nil {
		t.Fatal(err)
	}
	return data
}
