package admission

import (
	"math"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/server/v3/etcdserver/txn"
	"google.golang.org/protobuf/proto"
)

// requestCost is what a unary call asks of the member's memory. Both branches of a transaction count.
type requestCost struct {
	reads   []*pb.RangeRequest // loaded at once, for the response or for a comparison
	deletes []*pb.RangeRequest
	puts    []*pb.PutRequest
	bytes   int64 // of the raft entry, if that can be large
	// stored is about the bytes that the call adds to the database, besides so many values that it copies.
	stored, copied int64

	writes bool // every member applies the call
	latest bool // the call sees all earlier writes

	plainRead *pb.RangeRequest // the call itself, if it is a read outside a transaction

	lock   *pb.RangeRequest // the keys of a lock or an election
	queues bool             // the call waits for other clients

	grant     *pb.LeaseGrantRequest
	leaseKeys int64 // the lease whose keys are listed
	scan      fullScan
}

// fullScan is a call that goes through all data.
type fullScan int

const (
	noScan fullScan = iota
	listLeases
	hashKeys
	defragment
)

func costOf(request any) (d requestCost) {
	switch r := request.(type) {
	case *pb.RangeRequest:
		d.addRead(r)
		d.latest = !r.Serializable
		d.plainRead = r
	case *pb.PutRequest:
		d.addPut(r)
		d.write(len(r.Key) + len(r.Value))
	case *pb.DeleteRangeRequest:
		d.addDelete(r)
		d.write(len(r.Key) + len(r.RangeEnd))
	case *pb.TxnRequest:
		if d.addTxn(r); txn.IsTxnReadonly(r) {
			d.latest = !txn.IsTxnSerializable(r)
		} else {
			d.write(proto.Size(r))
		}
	case *pb.LeaseGrantRequest:
		d.grant = r
	case *pb.LeaseTimeToLiveRequest:
		if r.Keys {
			d.leaseKeys = r.ID
		}
	case *pb.LeaseLeasesRequest:
		d.scan = listLeases
	case *pb.HashKVRequest:
		d.scan = hashKeys
	case *pb.DefragmentRequest:
		d.scan = defragment
	case *v3lockpb.LockRequest:
		d.lock, d.queues = lockRange(r.Name), true
	case *v3electionpb.CampaignRequest:
		// A candidate holds its value as a request, as text, and in its transaction.
		d.lock, d.queues, d.bytes = lockRange(r.Name), true, 4*int64(len(r.Value))
		d.stored = recordOverhead + int64(len(r.Value))
	case *v3electionpb.LeaderRequest:
		d.lock = lockRange(r.Name)
	case *v3electionpb.ProclaimRequest:
		d.write(len(r.Value))
		d.stored = recordOverhead + int64(len(r.Value))
	}
	return d
}

func (d *requestCost) write(bytes int) { d.writes, d.latest, d.bytes = true, true, int64(bytes) }

// needsCatchUp reports whether the member must have all earlier writes before the call is sized. A read would wait for
// that in etcd anyway. A write would not, so only one with a range is delayed.
func (d *requestCost) needsCatchUp() bool {
	if !d.writes {
		return d.latest && len(d.reads) > 0
	}
	isRange := func(r *pb.RangeRequest) bool { return len(r.RangeEnd) > 0 }
	return slices.ContainsFunc(d.reads, isRange) || slices.ContainsFunc(d.deletes, isRange)
}

// markSerializable lets etcd answer a read, or a transaction that only reads, without asking the leader.
func markSerializable(request any) {
	switch r := request.(type) {
	case *pb.RangeRequest:
		r.Serializable = true
	case *pb.TxnRequest:
		for _, op := range slices.Concat(r.Success, r.Failure) {
			op.GetRequestRange().Serializable = true
		}
	}
}

// echoed returns the bytes that a transaction writes and then reads, which no scan has seen.
func (d *requestCost) echoed() (bytes int64) {
	for _, r := range d.reads {
		keys := keyRange{string(r.Key), string(r.RangeEnd)}
		for _, put := range d.puts {
			if keys.contains(put.Key) {
				bytes += int64(len(put.Value))
			}
		}
	}
	return bytes
}

func (d *requestCost) addRead(r *pb.RangeRequest) {
	if !r.CountOnly {
		d.reads = append(d.reads, r)
	}
}

// recordOverhead is about what a record takes in the database beyond its name and value.
const recordOverhead = 64

func (d *requestCost) addPut(r *pb.PutRequest) {
	d.stored += recordOverhead + int64(len(r.Key)+len(r.Value))
	if d.puts = append(d.puts, r); r.IgnoreValue {
		d.copied++
		// The value is read, encoded as a new record, and copied to its pages.
		d.reads = append(d.reads, slices.Repeat([]*pb.RangeRequest{{Key: r.Key}}, 3)...)
	} else if r.PrevKv {
		d.addRead(&pb.RangeRequest{Key: r.Key})
	}
}

func (d *requestCost) addDelete(r *pb.DeleteRangeRequest) {
	keys := &pb.RangeRequest{Key: r.Key, RangeEnd: r.RangeEnd}
	if d.deletes = append(d.deletes, keys); r.PrevKv {
		d.addRead(keys)
	}
}

func (d *requestCost) addTxn(r *pb.TxnRequest) {
	for _, c := range r.Compare {
		// Single keys are compared one after the other.
		if len(c.GetRangeEnd()) > 0 {
			d.addRead(&pb.RangeRequest{Key: c.Key, RangeEnd: c.RangeEnd})
		}
	}
	for _, branch := range [][]*pb.RequestOp{r.Success, r.Failure} {
		for _, op := range branch {
			switch {
			case op.GetRequestRange() != nil:
				d.addRead(op.GetRequestRange())
			case op.GetRequestPut() != nil:
				d.addPut(op.GetRequestPut())
			case op.GetRequestDeleteRange() != nil:
				d.addDelete(op.GetRequestDeleteRange())
			case op.GetRequestTxn() != nil:
				d.addTxn(op.GetRequestTxn())
			}
		}
	}
}

// lockRange returns the keys that etcd sorts to find the holder of a lock or the leader of an election.
func lockRange(name []byte) *pb.RangeRequest {
	return &pb.RangeRequest{Key: []byte(string(name) + "/"), RangeEnd: []byte(string(name) + "0")}
}

// loadedKeys returns the most keys that etcd loads for a read. It loads one beyond the limit, and the whole range to
// sort or filter it (etcd v3.7.5 server/etcdserver/txn/range.go).
func loadedKeys(r *pb.RangeRequest) int64 {
	switch {
	case len(r.RangeEnd) == 0:
		return 1
	case r.Limit <= 0 || !txn.IsDefaultOrdering(r.SortTarget, r.SortOrder) || txn.HasRevisionFilters(r):
		return math.MaxInt64
	}
	return min(r.Limit, math.MaxInt64-1) + 1
}

// namesOnly reports whether etcd answers a read from its index.
func namesOnly(r *pb.RangeRequest) bool { return r.KeysOnly && r.SortTarget != pb.RangeRequest_VALUE }
