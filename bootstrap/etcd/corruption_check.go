package etcd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/pkg/v3/featuregate"
	"go.etcd.io/etcd/pkg/v3/traceutil"
	"go.etcd.io/etcd/server/v3/embed"

	"muster/bootstrap"
	"muster/bootstrap/etcd/internal/embedded"
)

// A comparison is repeated while no majority could be compared: peers may lag, or compact meanwhile. After startTries
// it is left to etcd's check of the next compaction.
const (
	startTries = 10
	startPause = time.Second
)

// setCorruptionCheck switches on the periodic check. It runs at etcd's default CompactHashCheckTime, one minute.
func setCorruptionCheck(e *embed.Config) error {
	gate, ok := e.ServerFeatureGate.(featuregate.MutableFeatureGate)
	if !ok {
		return fmt.Errorf("etcd's feature gates have the unexpected type %T (this is a bug in Muster, please report it)", e.ServerFeatureGate)
	}
	// Cards rot. The leader compares hashes after each compaction; off by default.
	// InitialCorruptCheck, its companion for the start, stays off: it asks the
	// peers between binding the peer port and serving it, so members that start
	// together wait for each other until the requests time out. startCorruptionCheck makes that
	// check right after the start instead.
	return gate.Set("CompactHashCheck=true")
}

// startCorruptionCheck checks a restarted member's data against its peers', in place of the feature gate
// InitialCorruptCheck (etcd v3.7.5 server/etcdserver/corrupt.go). That check ends a member that differs from any peer,
// so one corrupt member would keep every good one from starting.
//
// The channel yields an error only if a majority of the voters agrees on another hash. Any other difference raises the
// CORRUPT alarm, under which the agents decide.
func startCorruptionCheck(ctx context.Context, c Config, e *embed.Etcd) <-chan error {
	result := make(chan error, 1)
	go func() {
		// A ready member has caught up: its member list is current, and its revision is not compacted elsewhere.
		if waited(ctx, e, e.Server.ReadyNotify()) {
			result <- compareWithPeers(ctx, c, e)
		}
	}()
	return result
}

func compareWithPeers(ctx context.Context, c Config, e *embed.Etcd) error {
	own, differed := e.Server.MemberID().String(), false
	for range startTries {
		t := tallyPeers(ctx, c, e)
		// Each finding needs a second one. While a compaction of a store without keys is in progress, etcd also hashes
		// the revisions that it has yet to delete. And a peer that has just started may end by itself.
		switch odd := slices.Contains(t.Odd, own); {
		case odd && differed:
			return fmt.Errorf("member %s found data inconsistency with a majority of the voters, and stopped so that "+
				"it does not serve wrong data", own)
		case odd:
			if differed = true; !compacted(ctx, e) {
				return nil
			}
			continue
		case t.Differ && differed && raiseCorrupt(ctx, e, t.Odd) == nil:
			return nil
		case !t.Differ && slices.Contains(t.Agree, own):
			return nil
		}
		if differed = t.Differ; !waited(ctx, e, time.After(startPause)) {
			return nil
		}
	}
	return nil
}

// tallyPeers compares all members at this member's revision.
func tallyPeers(ctx context.Context, c Config, e *embed.Etcd) bootstrap.Tally {
	var members []bootstrap.Member
	for _, m := range serverMembers(e.Server) {
		members = append(members, m.Member)
	}
	members = bootstrap.ListeningAt(members, e.Server.MemberID().String(), cmp.Or(c.ListenPeerURL, c.PeerURL))
	if len(members) == 1 {
		return bootstrap.Tally{Agree: []string{members[0].ID}}
	}
	h, err := newHasher(e.Server.Cluster().ID().String(), members, c.files())
	if err != nil {
		return bootstrap.Tally{}
	}
	defer h.client.CloseIdleConnections()
	var revision, compaction int64
	if !embedded.Attached(e.Server, func() { revision, compaction = e.Server.KV().Rev(), e.Server.KV().FirstRev() }) {
		return bootstrap.Tally{}
	}
	if revision == compaction {
		revision = 0 // peers would answer with the hash of that compaction
	}
	return bootstrap.CountHashes(h.present(ctx, revision), members)
}

// compacted waits for the local compaction in progress, if any. A request for a revision that is compacted already
// changes nothing, and queues behind the others (etcd v3.7.5 server/storage/mvcc/kvstore.go, updateCompactRev).
func compacted(ctx context.Context, e *embed.Etcd) bool {
	var done <-chan struct{}
	return embedded.Attached(e.Server, func() { done, _ = e.Server.KV().Compact(traceutil.TODO(), -1) }) &&
		waited(ctx, e, done)
}

// raiseCorrupt raises the alarm as etcd does: for an odd member, or for member 0 if there is no majority.
func raiseCorrupt(ctx context.Context, e *embed.Etcd, odd []string) (err error) {
	request := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_CORRUPT}
	if len(odd) > 0 {
		if request.MemberID, err = parseID(odd[0]); err != nil {
			return err
		}
	}
	_, err = e.Server.Alarm(ctx, request)
	return err
}

// waited waits for an event. It returns false if ctx ends or the server stops first.
func waited[T any](ctx context.Context, e *embed.Etcd, event <-chan T) bool {
	select {
	case <-ctx.Done():
		return false
	case <-e.Server.StoppingNotify():
		return false
	case <-event:
		return true
	}
}
