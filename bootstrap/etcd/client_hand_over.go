package etcd

import (
	"context"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"muster/bootstrap/etcd/internal/failover"
)

// MoveLeader asks the leader, which is the member behind clientURL, to hand over to the voter id, and waits until it
// has. The followers pause their clients' writes meanwhile, so that none is lost.
func (c *Client) MoveLeader(ctx context.Context, clientURL, id string) error {
	// Only the leader takes this call, and the client's own connection goes to whichever member answers.
	leader, err := c.connPool.connection(clientURL, c.c.Dial)
	if err != nil {
		return err
	}
	followers := c.followersOf(ctx, leader)
	return c.change(ctx, "move leadership to", id, func(ctx context.Context, n uint64) error {
		// The end of ctx ends the pauses too.
		pauseWrites(ctx, followers, c.timeout/3)
		_, err := pb.NewMaintenanceClient(leader).MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: n})
		return clientv3.ContextError(ctx, err)
	})
}

// followersOf returns connections to the other voters that answer promptly. It comes before any pause, so that no
// client waits for a member that is off.
func (c *Client) followersOf(ctx context.Context, leader *grpc.ClientConn) []*grpc.ClientConn {
	ctx, cancel := context.WithTimeout(ctx, c.timeout/6)
	defer cancel()
	list, err := pb.NewClusterClient(leader).MemberList(ctx, &pb.MemberListRequest{})
	if err != nil {
		return nil // the hand-over will fail too, or is urgent
	}
	answered := make([]*grpc.ClientConn, len(list.Members))
	var asking sync.WaitGroup
	for i, m := range list.Members {
		if m.IsLearner || len(m.ClientURLs) == 0 || m.ID == list.Header.GetMemberId() {
			continue
		}
		asking.Go(func() {
			conn, err := c.connPool.connection(m.ClientURLs[0], c.c.Dial)
			if err != nil {
				return
			}
			// Another cluster's member may have taken the address.
			theirs, err := pb.NewClusterClient(conn).MemberList(ctx, &pb.MemberListRequest{})
			if err == nil && theirs.Header.GetClusterId() == list.Header.GetClusterId() {
				answered[i] = conn
			}
		})
	}
	asking.Wait()
	return slices.DeleteFunc(answered, func(conn *grpc.ClientConn) bool { return conn == nil })
}

// pauseWrites returns when all followers have paused, or after the limit. Errors are ignored, because a hand-over is safe
// without a pause.
func pauseWrites(ctx context.Context, followers []*grpc.ClientConn, limit time.Duration) {
	ctx = metadata.AppendToOutgoingContext(ctx, failover.PauseKey, "1")
	within(limit, func() {
		var pausing sync.WaitGroup
		for _, conn := range followers {
			pausing.Go(func() {
				// Only a stream shows the header before the response.
				call, err := conn.NewStream(ctx, &grpc.StreamDesc{}, pb.Maintenance_MoveLeader_FullMethodName)
				// The request names no successor, so it does nothing if the member has become the leader.
				if err == nil && call.SendMsg(&pb.MoveLeaderRequest{}) == nil {
					_, _ = call.Header()
				}
			})
		}
		pausing.Wait()
	})
}
