package admission

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"muster/bootstrap"
)

// holdPoll is how often a write that waits for a compaction asks again. etcd signals no end of one.
const holdPoll = 50 * time.Millisecond

// hold asks until a write no longer has to wait, but for maxWait at most. It then returns the error that etcd gives
// when it is overloaded. etcd's Go client does not retry that error, so the application has to.
func (g *Gate) hold(ctx context.Context, c client, d *requestCost, ask func() (wait bool, err error)) error {
	wait, err := ask()
	if !wait {
		return err
	}
	if d.bytes >= mediumWrite {
		leave, err := g.writes.enter(c, d)
		if err != nil {
			return g.refuse(bootstrap.LimitCalls, err)
		}
		defer leave()
	}
	poll := time.NewTicker(holdPoll)
	defer poll.Stop()
	for began := time.Now(); wait; wait, err = ask() {
		if time.Since(began) >= maxWait {
			return rpctypes.ErrGRPCRequestTooManyRequests
		}
		g.scanner.refresh()
		select {
		case <-poll.C:
		case <-ctx.Done():
			return contextError(ctx)
		}
	}
	return err
}

// admitBytes holds a write back while history fills the quota, and refuses it once live data does.
func (g *Gate) admitBytes(ctx context.Context, c client, d *requestCost) error {
	if d.stored == 0 || g.throttle.Quota == 0 {
		return nil
	}
	return g.hold(ctx, c, d, func() (wait bool, err error) {
		inUse := g.store.server.Backend().SizeInUse()
		// Under an alarm etcd refuses the write, and names the reason.
		if !g.throttle.tight(inUse) || len(g.store.server.Alarms()) > 0 {
			return false, nil
		}
		l, bytes := databaseState{inUse: inUse, compacted: g.store.compacted()}, d.stored
		if usage := g.scanner.usage.Load(); usage != nil {
			l.finished, l.filled = usage.finished, usage.filled
		}
		if s := g.scanner.latest.Load(); s != nil {
			bytes += s.records.sumLargest(d.copied)
		}
		switch g.throttle.decide(account{c, bytes < mediumWrite}, bytes, l, time.Now()) {
		case waits:
			return true, nil
		case overdue:
			if !g.scanner.fillsQuota() {
				return true, nil
			}
			return false, g.raiseNoSpace(ctx)
		case noSpace:
			return false, g.raiseNoSpace(ctx)
		}
		return false, nil
	})
}

// raiseNoSpace does what etcd does at its own limit (etcd v3.7.5 server/etcdserver/api/v3rpc/quota.go).
func (g *Gate) raiseNoSpace(ctx context.Context) error {
	s := g.store.server
	// After a failure the next write tries again.
	_, _ = s.Alarm(ctx, &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, MemberID: uint64(s.MemberID()),
		Alarm: pb.AlarmType_NOSPACE})
	return rpctypes.ErrGRPCNoSpace
}

// withQuota makes a status name the quota. etcd knows only its limit, which the live data may not use.
func (g *Gate) withQuota(response any, err error) (any, error) {
	if status, ok := response.(*pb.StatusResponse); ok && status != nil && g.throttle.Quota > 0 {
		status.DbSizeQuota = g.throttle.Quota
	}
	return response, err
}
