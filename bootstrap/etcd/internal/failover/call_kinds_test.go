package failover

import (
	"errors"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
)

func TestDoubt(t *testing.T) {
	at := func(ms int) time.Time { return time.Unix(1000, 0).Add(time.Duration(ms) * time.Millisecond) }
	leaderFailed, timedOut := rpctypes.ErrGRPCTimeoutDueToLeaderFail, rpctypes.ErrGRPCTimeout
	for _, c := range []struct {
		name                 string
		kind                 callKind
		sent, elected, begun int
		want                 error
	}{
		{"sent to the former leader", writeCall, 0, 1200, 1200, leaderFailed},
		{"sent just before a hand-over", writeCall, 1199, 1200, 1200, leaderFailed},
		{"an earlier sweep failed", writeCall, 0, 1200, 4000, leaderFailed},
		{"sent to the new leader", writeCall, 1300, 1200, 1700, nil},
		{"sent after the barrier", writeCall, 1701, 1200, 1700, nil},
		{"sent after the barrier of an election", writeCall, 1201, 1200, 1200, nil},
		{"slow under one leader", writeCall, 2000, 0, 2999, nil},
		{"overdue under one leader", writeCall, 2000, 0, 3000, timedOut},
		{"a lease is overdue", leaseCall, 2000, 0, 3000, timedOut},
		{"a promotion takes its time", slowCall, 2000, 0, 8000, nil},
		{"a promotion by the former leader", slowCall, 0, 1200, 1200, leaderFailed},
	} {
		s := sweep{begun: at(c.begun), elected: at(c.elected), patience: time.Second}
		if got := s.doubt(c.kind, at(c.sent)); !errors.Is(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestKindOf(t *testing.T) {
	put := []*pb.RequestOp{{Request: &pb.RequestOp_RequestPut{RequestPut: &pb.PutRequest{}}}}
	nested := []*pb.RequestOp{{Request: &pb.RequestOp_RequestTxn{RequestTxn: &pb.TxnRequest{Success: put}}}}
	for _, c := range []struct {
		name, method string
		request      any
		want         callKind
		key          string
	}{
		{"a transaction that only compares", "", &pb.TxnRequest{}, readCall, ""},
		{"a transaction that writes if it fails", "", &pb.TxnRequest{Failure: put}, writeCall, ""},
		{"a write in a nested transaction", "", &pb.TxnRequest{Success: nested}, writeCall, ""},
		{"a login", pb.Auth_Authenticate_FullMethodName, &pb.AuthenticateRequest{}, loginCall, ""},
		{"a new user", pb.Auth_UserAdd_FullMethodName, &pb.AuthUserAddRequest{}, slowCall, ""},
		{"a list of users", pb.Auth_UserList_FullMethodName, &pb.AuthUserListRequest{}, writeCall, ""},
		{"a lock", "", &v3lockpb.LockRequest{Name: []byte("l"), Lease: 255}, queueCall, "l/ff"},
		{"a lock without a lease", "", &v3lockpb.LockRequest{Name: []byte("l")}, localCall, ""},
		{"a defragmentation", pb.Maintenance_Defragment_FullMethodName, &pb.DefragmentRequest{}, localCall, ""},
	} {
		if got, key := kindOf(c.method, c.request); got != c.want || key != c.key {
			t.Errorf("%s: %v %q, want %v %q", c.name, got, key, c.want, c.key)
		}
	}
}
