package capacity

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"muster/integration/fleet"
	"muster/integration/scenarios/internal/fill"
)

// greedyLoads leave the data as they found it, apart from its history.
var greedyLoads = []struct {
	name string
	run  func(*siege, context.Context) error
}{
	{"watches from the past", oldWatches}, // before the loads that compact
	{"watches that do not read", stalledWatches},
	{"reads", plainReads},
	{"reads in JSON", jsonReads},
	{"streamed reads", streamedReads},
	{"transactions", transactions},
	{"locks and elections", locksAboveData},
	{"hashes and snapshots", hashesAndSnapshots},
	{"defragmentation", defragmentation},
	{"watches with previous values", previousValues},
	{"watches of one prefix", manyWatches},
	{"streams", manyStreams},
	{"connections", manyConnections},
	{"calls", manyCalls},
	{"large writes", largeWrites},
	{"a request without end", endlessJSON},
}

var (
	asPrefix    = clientv3.WithPrefix()
	anyResponse = grpc.MaxCallRecvMsgSize(1 << 30)
	// cutOff is how a client sees that its connection was closed.
	cutOff = []string{"Unavailable", "EOF", "reset by peer", "broken pipe", "closed network connection"}
)

func plainReads(s *siege, ctx context.Context) error {
	return s.clients(ctx, 8, func(c *clientv3.Client) error {
		return errors.Join(wantRefusal(fleet.ErrorOf(c.Get(ctx, "/", asPrefix,
			clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend),
			clientv3.WithLimit(1))), "fewer keys"),
			inTurn(func() error { return fleet.ErrorOf(c.Get(ctx, "/mixed/b", asPrefix, clientv3.WithLimit(mixedLarge/3))) }),
			inTurn(func() error { return fleet.ErrorOf(c.Get(ctx, "/small/", asPrefix, clientv3.WithKeysOnly())) }))
	})
}

func jsonRange(key, end string) string {
	text := base64.StdEncoding.EncodeToString
	return fmt.Sprintf(`"key":%q,"range_end":%q`, text([]byte(key)), text([]byte(end)))
}

func jsonReads(s *siege, ctx context.Context) error {
	read := func(keys int) error {
		r, err := s.post(ctx, "kv/range", strings.NewReader(fmt.Sprintf(`{%s,"limit":%d}`, jsonRange("/mixed/b", "/mixed/c"), keys)))
		if err != nil {
			return err
		}
		defer r.Body.Close()
		body, err := io.ReadAll(r.Body)
		if r.StatusCode != http.StatusOK {
			return errors.New(string(body))
		}
		return err
	}
	return atOnce(12, func(int) error {
		return errors.Join(wantRefusal(read(mixedLarge), "fewer keys"), inTurn(func() error { return read(20) }))
	})
}

func streamedReads(s *siege, ctx context.Context) error {
	return s.clients(ctx, 8, func(c *clientv3.Client) error {
		for {
			stream, err := pb.NewKVClient(c.ActiveConnection()).RangeStream(ctx,
				&pb.RangeRequest{Key: []byte("/mixed/"), RangeEnd: []byte("/mixed0")}, anyResponse, grpc.WaitForReady(true))
			for keys := 0; err == nil && keys < mixedSmall+mixedLarge; {
				var chunk *pb.RangeStreamResponse
				chunk, err = stream.Recv()
				keys += len(chunk.GetRangeResponse().GetKvs())
			}
			// On a busy machine the local endpoint may move its clients to another member.
			if status.Code(err) != codes.Unavailable {
				return err
			}
		}
	})
}

// transactions load much data on every member.
func transactions(s *siege, ctx context.Context) error {
	return s.clients(ctx, 8, func(c *clientv3.Client) error {
		put, all := clientv3.OpPut("txn", ""), clientv3.OpGet("/mixed/", asPrefix)
		exist := clientv3.Compare(clientv3.Version("/mixed/b"), ">", 0).WithRange("/mixed/b0000060")
		return errors.Join(inTurn(func() error { return fleet.ErrorOf(c.Txn(ctx).If(exist).Then(put).Commit()) }),
			wantRefusal(fleet.ErrorOf(c.Txn(ctx).Then(put, all, all, all).Commit()), "fewer keys"),
			wantRefusal(fleet.ErrorOf(c.Delete(ctx, "/", asPrefix, clientv3.WithPrevKV())), "fewer keys"))
	})
}

func locksAboveData(s *siege, ctx context.Context) error {
	return s.clients(ctx, 8, func(c *clientv3.Client) error {
		name, elections := []byte("/mixed"), v3electionpb.NewElectionClient(c.ActiveConnection())
		leaders, err := elections.Observe(ctx, &v3electionpb.LeaderRequest{Name: name})
		if err != nil {
			return err
		}
		for _, refusal := range []error{fleet.ErrorOf(leaders.Recv()),
			fleet.ErrorOf(elections.Leader(ctx, &v3electionpb.LeaderRequest{Name: name})),
			fleet.ErrorOf(elections.Campaign(ctx, &v3electionpb.CampaignRequest{Name: name})),
			fleet.ErrorOf(v3lockpb.NewLockClient(c.ActiveConnection()).Lock(ctx, &v3lockpb.LockRequest{Name: name})),
		} {
			err = errors.Join(err, wantRefusal(refusal, "Choose a name"))
		}
		return err
	})
}

func hashesAndSnapshots(s *siege, ctx context.Context) error {
	return s.clientsThrough(ctx, s.dialMember, 4, func(c *clientv3.Client) error {
		snapshot, err := c.Snapshot(ctx)
		if err != nil {
			return err
		}
		defer snapshot.Close()
		return errors.Join(atOnce(10, func(int) error {
			return inTurn(func() error {
				return fleet.ErrorOf(pb.NewMaintenanceClient(c.ActiveConnection()).HashKV(ctx, &pb.HashKVRequest{}))
			})
		}), fleet.ErrorOf(io.Copy(io.Discard, snapshot)))
	})
}

func defragmentation(s *siege, ctx context.Context) error {
	return s.clientsThrough(ctx, s.dialMember, 1, func(c *clientv3.Client) error {
		return fleet.ErrorOf(pb.NewMaintenanceClient(c.ActiveConnection()).Defragment(ctx, &pb.DefragmentRequest{}))
	})
}

// awaitEvents reads so many events of a watch.
func awaitEvents(watch clientv3.WatchChan, events int) error {
	for r := range watch {
		if events -= len(r.Events); events <= 0 || r.Err() != nil {
			return r.Err()
		}
	}
	return fmt.Errorf("a watch ended %d events early", events)
}

// history rewrites the large values if they were compacted, and returns the revision of the first.
func (s *siege) history(ctx context.Context) (int64, error) {
	for {
		first, err := s.client.Get(ctx, "/mixed/b0000000", clientv3.WithKeysOnly())
		if err != nil {
			return 0, err
		}
		if len(first.Kvs) == 0 {
			s.T.Error("the large values are gone, so a deletion that had to be refused was applied")
			return 0, errors.New("no large values")
		}
		revision := first.Kvs[0].ModRevision
		if _, err := s.client.Get(ctx, "any", clientv3.WithRev(revision)); err == nil {
			return revision, nil
		}
		if err := putMany(ctx, s.client, "/mixed/b", mixedLarge/2, fill.LargeValue); err != nil {
			return 0, err
		}
	}
}

func oldWatches(s *siege, ctx context.Context) error {
	from, err := s.history(ctx)
	return errors.Join(err, s.clients(ctx, 24, func(c *clientv3.Client) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		return awaitEvents(c.Watch(ctx, "/mixed/", asPrefix, clientv3.WithRev(from)), mixedLarge/2)
	}))
}

// openWatch returns once a watch on a stream of its own is created, and reads no further.
func openWatch(ctx context.Context, c *clientv3.Client, r *pb.WatchCreateRequest) error {
	stream, err := pb.NewWatchClient(c.ActiveConnection()).Watch(ctx)
	if err != nil {
		return err
	}
	_ = stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: r}}) // Recv has the error
	return fleet.ErrorOf(stream.Recv())
}

func stalledWatches(s *siege, ctx context.Context) error {
	from, err := s.history(ctx)
	return errors.Join(err, s.clients(ctx, 100, func(c *clientv3.Client) error {
		return openWatch(ctx, c, &pb.WatchCreateRequest{Key: []byte("/mixed/"), RangeEnd: []byte("/mixed0"), StartRevision: from})
	}), atOnce(30, func(int) error {
		return fleet.ErrorOf(s.post(ctx, "watch", strings.NewReader(`{"create_request":{`+jsonRange("/mixed/",
			"/mixed0")+`}}`)))
	}), putMany(ctx, s.client, "/mixed/b", mixedLarge/2, fill.LargeValue), s.dropHistory(ctx))
}

func (s *siege) dropHistory(ctx context.Context) error {
	now, err := s.client.Put(ctx, "compacted", "")
	if err != nil {
		return err
	}
	return fleet.ErrorOf(s.client.Compact(ctx, now.Header.Revision, clientv3.WithCompactPhysical()))
}

func previousValues(s *siege, ctx context.Context) error {
	const keys = 30
	if err := putMany(ctx, s.client, "previous/", keys, fill.LargeValue); err != nil {
		return err
	}
	gone, err := s.client.Delete(ctx, "previous/", asPrefix)
	if err != nil {
		return err
	}
	return errors.Join(s.clients(ctx, 24, func(c *clientv3.Client) error {
		return awaitEvents(c.Watch(ctx, "previous/", asPrefix, clientv3.WithPrevKV(), clientv3.WithRev(gone.Header.Revision)), keys)
	}), s.dropHistory(ctx))
}

// manyWatches asks for 12,000 watches of one prefix, and for a deletion that would send each of them 5,000 events.
func manyWatches(s *siege, ctx context.Context) error {
	if err := putMany(ctx, s.client, "watched/", 5000, 1); err != nil {
		return err
	}
	full := s.clients(ctx, 30, func(c *clientv3.Client) error {
		for range 400 {
			if r := <-c.Watch(ctx, "watched/", asPrefix, clientv3.WithCreatedNotify()); r.Err() != nil {
				return r.Err()
			}
		}
		return nil
	})
	// The other members hear of the watches by gossip.
	all := clientv3.OpDelete("watched/", asPrefix)
	for fleet.ErrorOf(s.client.Txn(ctx).Else(all).Commit()) == nil {
		time.Sleep(100 * time.Millisecond)
	}
	return errors.Join(wantRefusal(full, "Cancel some"), wantRefusal(fleet.ErrorOf(s.client.Do(ctx, all)), "agent delete"),
		s.clients(ctx, 1, func(c *clientv3.Client) error {
			return unless(putMany(ctx, c, "watched/", 3*128, 1), "request timed out") // a million events take seconds
		}))
}

func manyStreams(s *siege, ctx context.Context) error {
	return wantRefusal(s.clients(ctx, 20, func(c *clientv3.Client) (err error) {
		for n := 0; err == nil && n < 1000; n++ {
			err = openWatch(ctx, c, &pb.WatchCreateRequest{Key: []byte("quiet")})
		}
		return err
	}), "share a stream")
}

// manyConnections leaks connections until the member closes some.
func manyConnections(s *siege, ctx context.Context) error {
	var closed atomic.Int64
	identity := s.identity.Clone()
	identity.ServerName, identity.NextProtos = "127.0.0.1", []string{"h2"}
	return atOnce(8, func(int) error {
		for n := 0; closed.Load() < 1000; n++ {
			conn, err := s.dial(net.Dialer{}, "tcp", "")
			if err != nil || n == 1000 {
				return fmt.Errorf("%d connections were closed: %v", closed.Load(), err)
			}
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			secure := tls.Client(conn, identity)
			// The greeting of HTTP/2, with empty settings. After an error the read fails too.
			_, _ = io.WriteString(secure, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\x00\x00\x00\x04\x00\x00\x00\x00\x00")
			go func() {
				_, _ = io.Copy(io.Discard, secure)
				closed.Add(1)
			}()
		}
		return nil
	})
}

func manyCalls(s *siege, ctx context.Context) error {
	return s.clients(ctx, 4, func(c *clientv3.Client) error {
		return atOnce(2500, func(int) error {
			return unless(unless(fleet.ErrorOf(c.Get(ctx, "/small/00000", asPrefix)), "too many requests"), cutOff...)
		})
	})
}

// largeWrites sends 560 MB at once. They pass through the raft log, in a branch that is not taken.
func largeWrites(s *siege, ctx context.Context) error {
	put := clientv3.OpPut("large", strings.Repeat("x", fill.LargeValue))
	return s.clients(ctx, 4, func(c *clientv3.Client) error {
		return atOnce(200, func(int) error {
			return unless(unless(fleet.ErrorOf(c.Txn(ctx).Else(put).Commit()), "too many requests"), cutOff...)
		})
	})
}

func endlessJSON(s *siege, ctx context.Context) error {
	body, mebibyte := []io.Reader{strings.NewReader(`{"key":"eA==","value":"`)}, strings.Repeat("x", 1<<20)
	for range 1024 {
		body = append(body, strings.NewReader(mebibyte))
	}
	return unless(fleet.ErrorOf(s.post(ctx, "kv/put", io.MultiReader(body...))), cutOff...)
}

// endlessBesideReads sends endless requests while responses fill the heap and make garbage collections frequent. Only
// the member's survival counts, since each load is cut off at the end.
func endlessBesideReads(s *siege, ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	loads := []func(*siege, context.Context) error{endlessJSON, jsonReads, streamedReads}
	return atOnce(len(loads), func(n int) error {
		for ctx.Err() == nil {
			_ = loads[n](s, ctx)
		}
		return nil
	})
}
