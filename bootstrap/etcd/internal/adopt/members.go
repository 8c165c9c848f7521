package adopt

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"
	"go.etcd.io/etcd/server/v3/etcdserver/api/membership"
	"go.etcd.io/etcd/server/v3/etcdserver/api/snap"
	"go.etcd.io/raft/v3/raftpb"
	"go.uber.org/zap"
	"google.golang.org/protobuf/proto"
)

// memberSet is a cluster's membership as etcd before 3.6 keeps it: in the v2 store, which each start rebuilds from a
// snapshot file and the log. The list in the database is only a copy there, and often wrong: it misses promotions, and
// after a restore it still has the members of the former cluster. etcd v3.7.5 reads nothing but the database.
type memberSet struct {
	members map[types.ID]*membership.Member
	removed map[types.ID]bool
}

// Members returns the members as of the end of the log, in no order, and the IDs of this member and its cluster.
func (s Source) Members() (members []*membership.Member, ids *pb.Metadata, err error) {
	l, err := readStockLog(s.Log, noEntries)
	if err != nil {
		return nil, nil, err
	}
	r, err := s.membersAt(l, l.end().Index)
	if err != nil {
		return nil, nil, err
	}
	return slices.Collect(maps.Values(r.members)), &l.ids, nil
}

// membersAt is the membership after the entry with index upTo.
func (s Source) membersAt(l *stockLog, upTo uint64) (memberSet, error) {
	r := memberSet{members: map[types.ID]*membership.Member{}, removed: map[types.ID]bool{}}
	var from uint64
	for _, position := range slices.Backward(l.snapshots) {
		if position.Index == 0 || position.Index > upTo {
			continue
		}
		// Not snap.Snapshotter, which renames and removes files while it looks.
		file, err := snap.Read(zap.NewNop(), filepath.Join(s.Snap, fmt.Sprintf("%016x-%016x.snap", position.Term,
			position.Index)))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err == nil {
			err = r.load(file.GetData())
		}
		if err != nil {
			return memberSet{}, fmt.Errorf("cannot read the snapshot file of entry %d in %s: %w", position.Index, s.Snap,
				err)
		}
		from = position.Index
		break
	}
	if from == 0 && (len(l.changes) == 0 || l.changes[0].GetIndex() != 1) {
		return memberSet{}, fmt.Errorf("%s: %w", s.Snap, errNoMemberList)
	}
	var changes []*raftpb.ConfChange
	for _, e := range l.changes {
		if e.GetIndex() <= from || e.GetIndex() > upTo {
			continue
		}
		change := &raftpb.ConfChange{}
		if err := proto.Unmarshal(e.GetData(), change); err != nil {
			return memberSet{}, fmt.Errorf("cannot decode entry %d of the raft log: %w", e.GetIndex(), err)
		}
		changes = append(changes, change)
	}
	return r, r.replay(changes)
}

var errNoMemberList = errors.New("cannot find the member list in a snapshot file or in the raft log")

// v2Node is a key or a directory of the v2 store, as a snapshot file has it.
type v2Node struct {
	Value    string
	Children map[string]v2Node
}

func (r memberSet) load(v2Store []byte) error {
	var store struct{ Root v2Node }
	if err := json.Unmarshal(v2Store, &store); err != nil {
		return err
	}
	cluster := store.Root.Children["0"]
	for name, node := range cluster.Children["members"].Children {
		id, err := types.IDFromString(name)
		if err != nil {
			return err
		}
		m := &membership.Member{ID: id}
		// Two JSON objects, "raftAttributes" and "attributes", each with some of the member's fields.
		for _, part := range node.Children {
			if err := json.Unmarshal([]byte(part.Value), m); err != nil {
				return fmt.Errorf("member %s: %w", name, err)
			}
		}
		r.members[id] = m
	}
	for name := range cluster.Children["removed_members"].Children {
		id, err := types.IDFromString(name)
		if err != nil {
			return err
		}
		r.removed[id] = true
	}
	return nil
}

// replay applies changes by the server's rules, because the log also has those that the server rejected (etcd v3.5.2
// server/etcdserver/api/membership/cluster.go, ValidateConfigurationChange).
func (r memberSet) replay(changes []*raftpb.ConfChange) error {
	for i, change := range changes {
		id := types.ID(change.GetNodeId())
		var asked membership.ConfigChangeContext
		if change.GetType() != raftpb.ConfChangeRemoveNode {
			if err := json.Unmarshal(change.GetContext(), &asked); err != nil {
				return fmt.Errorf("cannot decode a change of member %s in the raft log: %w", id, err)
			}
		}
		m := r.members[id]
		others := func(is func(*membership.Member) bool) bool {
			return slices.ContainsFunc(slices.Collect(maps.Values(r.members)),
				func(o *membership.Member) bool { return o != m && is(o) })
		}
		urlTaken := others(func(o *membership.Member) bool {
			return slices.ContainsFunc(o.PeerURLs, func(url string) bool { return slices.Contains(asked.PeerURLs, url) })
		})
		// A second learner needs a flag that the log does not record. It was accepted if a later change names it.
		tooMany := asked.IsLearner && others(func(o *membership.Member) bool { return o.IsLearner }) &&
			!slices.ContainsFunc(changes[i+1:], func(c *raftpb.ConfChange) bool { return c.GetNodeId() == uint64(id) })
		switch {
		case r.removed[id]:
		case change.GetType() == raftpb.ConfChangeRemoveNode:
			if m != nil {
				delete(r.members, id)
				r.removed[id] = true
			}
		case change.GetType() == raftpb.ConfChangeUpdateNode:
			if m != nil && !urlTaken {
				m.PeerURLs = asked.PeerURLs
			}
		case asked.IsPromote:
			if m != nil {
				m.IsLearner = false
			}
		case m == nil && !urlTaken && !tooMany:
			r.members[id] = &asked.Member
		}
	}
	return nil
}
