package etcd

import (
	"cmp"
	"context"
	"slices"

	bolt "go.etcd.io/bbolt"
	"go.etcd.io/etcd/api/v3/version"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/adopt"
	"muster/bootstrap/etcd/internal/datafile"
)

// Stock names the two directories of a member that a stock server runs or ran. Its methods only read them.
type Stock struct {
	Snap string // holds the database and the snapshot files
	Log  string // holds the write-ahead log
}

// Convert copies the data of a stopped stock member, from etcd 3.4 on, into the new data directory dir, in a form that
// the built-in etcd starts from. The member keeps its IDs, its vote and the end of its log. The original is only read.
func (a Subprocess) Convert(ctx context.Context, from Stock, dir string) error {
	_, err := a.runJob(ctx, Config{Dir: dir}, job{Convert: &from})
	return err
}

// WritesV2 reports whether servers of this version write requests of the v2 API to the log. They do so at each start,
// and etcd 3.7 dies of such a request (server/etcdserver/apply/apply.go, "unmarshal should never fail").
func WritesV2(version string) bool { return Minor(version) > 0 && Minor(version) < 6 }

// refuseOlderPeers makes this process and all servers before 3.7 reject each other's raft messages (v3.7.5
// server/etcdserver/api/rafthttp/util.go, checkVersionCompatibility). To raft that is a network partition, which it
// survives. The suffix keeps the value apart from every real cluster version: etcd does not migrate its storage while
// the two are equal (server/etcdserver/version/monitor.go).
func refuseOlderPeers() { version.MinClusterVersion = "3.7.0-adopted" }

// NeedsLogin reports whether authentication is enabled in the database of a stopped member.
func (s Stock) NeedsLogin() (enabled bool, err error) {
	err = datafile.View(s.Database(), datafile.LockWait, func(tx *bolt.Tx) error {
		enabled = datafile.AuthEnabled(tx)
		return nil
	})
	return enabled, err
}

// Database is the path of the member's database.
func (s Stock) Database() string { return adopt.Source(s).Database() }

// Overtaken reports whether the copy that [Subprocess.Convert] made in dir has since taken an entry or voted for
// another member. Other members may rely on either, so the original must never start again then. The copy's server may
// be running.
func (s Stock) Overtaken(dir string) (bool, error) { return adopt.Source(s).Overtaken(dir) }

// Members reads the member list from the snapshot files and the whole log, whether or not the server runs. own is the
// ID of this member. Only for etcd before 3.6 is this the list that counts; names may be missing.
func (s Stock) Members() (list MemberList, own string, err error) {
	members, ids, err := adopt.Source(s).Members()
	if err != nil {
		return MemberList{}, "", err
	}
	list = MemberList{ClusterID: bootstrap.FormatID(ids.GetClusterID()), Members: fromEtcdMembers(members)}
	slices.SortFunc(list.Members, func(a, b Member) int { return cmp.Compare(a.ID, b.ID) })
	return list, bootstrap.FormatID(ids.GetNodeID()), nil
}
