package failover

import (
	"errors"
	"fmt"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"go.etcd.io/etcd/server/v3/etcdserver/txn"
	"go.etcd.io/raft/v3"
	"google.golang.org/grpc/status"
)

// callKind says how a call depends on the leader (etcd v3.7.5 server/etcdserver/v3_server.go).
type callKind int

const (
	// localCall does not wait for the leader.
	localCall callKind = iota
	// readCall asks for the leader's commit index. etcd itself ends that wait when the leader changes.
	readCall
	// leaseCall asks the leader about a lease over HTTP, and may be repeated.
	leaseCall
	// writeCall proposes one entry at once.
	writeCall
	// slowCall may take long without any fault: it hashes a password before it proposes, or asks the leader for a
	// promotion until the leader agrees.
	slowCall
	// loginCall is a slowCall that may be repeated.
	loginCall
	// queueCall proposes a key, and then waits for the holders of older keys for as long as they like.
	queueCall
)

// idempotent reports whether a call may be sent again although its outcome is unknown.
func (k callKind) idempotent() bool { return k == readCall || k == leaseCall || k == loginCall }

// resendable reports whether a call that has had no effect may be sent again. A lock without a lease would queue a
// second key, and etcd erases the password from a request that sets one.
func (k callKind) resendable() bool { return k != localCall && k != slowCall }

func leaderChanged(err error) bool {
	return errors.Is(err, rpctypes.ErrGRPCLeaderChanged) || errors.Is(err, rpctypes.ErrGRPCTimeoutDueToLeaderFail)
}

// usersChanged reports whether etcd has refused a call because some user or role changed while the call was under way.
// Such a call has had no effect, so even a write may be repeated, as etcd's Go client does.
func usersChanged(err error) bool { return errors.Is(rpctypes.Error(err), rpctypes.ErrAuthOldRevision) }

// proposalDropped reports whether raft has refused a proposal before it reached any log, as a leader does during a
// hand-over (raft v3.7.0 raft.go, stepLeader). etcd passes only the text on.
func proposalDropped(err error) bool {
	return status.Convert(err).Message() == raft.ErrProposalDropped.Error()
}

// kindOf classifies a unary call. For a queueCall it also returns the key that the call writes (etcd v3.7.5
// client/v3/concurrency, mutex.go and election.go).
func kindOf(method string, request any) (kind callKind, key string) {
	switch r := request.(type) {
	case *pb.PutRequest, *pb.DeleteRangeRequest, *pb.CompactionRequest, *pb.LeaseGrantRequest, *pb.LeaseRevokeRequest,
		*pb.AlarmRequest, *pb.MemberAddRequest, *pb.MemberRemoveRequest, *pb.MemberUpdateRequest,
		*v3lockpb.UnlockRequest, *v3electionpb.ProclaimRequest, *v3electionpb.ResignRequest:
		return writeCall, ""
	case *pb.RangeRequest, *pb.MemberListRequest:
		return readCall, ""
	case *pb.TxnRequest:
		if txn.IsTxnReadonly(r) {
			return readCall, ""
		}
		return writeCall, ""
	case *pb.LeaseTimeToLiveRequest:
		return leaseCall, ""
	case *pb.AuthenticateRequest:
		return loginCall, ""
	case *pb.AuthUserAddRequest, *pb.AuthUserChangePasswordRequest, *pb.MemberPromoteRequest:
		return slowCall, ""
	case *v3lockpb.LockRequest:
		return queued(r.Name, r.Lease)
	case *v3electionpb.CampaignRequest:
		return queued(r.Name, r.Lease)
	}
	if strings.HasPrefix(method, "/etcdserverpb.Auth/") {
		return writeCall, "" // even reads of users and roles pass through the log
	}
	return localCall, ""
}

func queued(name []byte, lease int64) (callKind, string) {
	if lease == 0 {
		return localCall, "" // etcd picks a lease, so the key is unknown; etcd's own timeout ends the wait
	}
	return queueCall, fmt.Sprintf("%s/%x", name, lease)
}

// sweep is one sample of the calls that wait.
type sweep struct {
	begun    time.Time     // before its first barrier was proposed
	elected  time.Time     // when this member last learned of a new leader
	patience time.Duration // how long a call may wait under one leader before it is in doubt
}

// doubt returns the error that ends a call if the sweep's barriers overtake it, or nil if the call is not in doubt.
// sent is when the call turned to the leader. Both errors are etcd's own for an unknown outcome.
func (s sweep) doubt(kind callKind, sent time.Time) error {
	switch {
	case sent.After(s.begun):
		return nil // it may be behind the barriers
	case !sent.After(s.elected):
		return rpctypes.ErrGRPCTimeoutDueToLeaderFail
	case kind != slowCall && kind != loginCall && s.begun.Sub(sent) >= s.patience:
		return rpctypes.ErrGRPCTimeout // a leader drops proposals during a hand-over, also one that fails
	}
	return nil
}
