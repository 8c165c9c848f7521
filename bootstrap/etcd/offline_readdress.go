package etcd

import (
	"encoding/json"
	"fmt"

	"go.etcd.io/etcd/client/pkg/v3/types"

	"muster/bootstrap/etcd/internal/offline"
)

// Readdress changes the peer URLs of members in the database of a stopped
// member: for boards that all moved, whose quorum can therefore not be asked. It
// changes nothing but these URLs, and only of members in urls (peer URL by ID in
// hexadecimal) that the database lists; all in one transaction. changed is how
// many differed. A running server is an error after 2 s, and so is a database
// that is missing or damaged, which stays as it is.
//
// The next start must be one with [Config].HoldAddresses, or updates in the log
// win again. Those that the database has not applied yet, as after a power cut,
// win all the same: then [EventMembers] tells, and the second time they do not.
// Tell the cluster by UpdatePeerURL as soon as there is a quorum.
//
// What holds (etcd v3.7.5): a start with a log takes members from the bucket
// "members" of the database and from nowhere else (server/etcdserver/api/
// membership/cluster.go, Recover); the keys of that bucket and isLearner are
// raft's configuration and must not be touched; hashes that members compare do
// not cover it (server/storage/mvcc/hash.go).
func Readdress(dir string, urls map[string]string) (changed int, err error) {
	want, err := peerURLs(urls)
	if err != nil {
		return 0, fmt.Errorf("cannot update the member addresses in %s: %w", dir, err)
	}
	changed, err = offline.Readdress(DatabasePath(dir), want)
	if err != nil {
		return 0, fmt.Errorf("cannot update the member addresses in %s: %w", dir, err)
	}
	return changed, nil
}

// peerURLs checks urls and brings them into the database's form.
func peerURLs(urls map[string]string) (map[types.ID]json.RawMessage, error) {
	want := map[types.ID]json.RawMessage{}
	for id, url := range urls {
		n, err := parseID(id)
		if err != nil {
			return nil, err
		}
		list, err := types.NewURLs([]string{url})
		if err != nil {
			return nil, fmt.Errorf("member %s: %w", id, err)
		}
		if want[types.ID(n)], err = json.Marshal(list.StringSlice()); err != nil {
			return nil, fmt.Errorf("member %s: %w", id, err)
		}
	}
	return want, nil
}
