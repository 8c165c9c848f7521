package admission

import (
	"context"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
)

// holdPoll is how often a write that waits for a compaction asks again. etcd signals no end of one.
const holdPoll = 50 * time.Millisecond

// hold asks until a write no longer has to wait, but for roomWait at most. It then returns the error that etcd gives
// when it is overloaded. etcd's Go client does not retry that error, so the application has to.
func (g *Gate) hold(ctx context.Context, c client, d *demand, ask func() (wait bool, err error)) error {
	wait, err := ask()
	if !wait {
		return err
	}
	if d.bytes >= mediumWrite {
		leave, err := g.writes.enter(c, d)
		if err != nil {
			return err
		}
		defer leave()
	}
	poll := time.NewTicker(holdPoll)
	defer poll.Stop()
	for began := time.Now(); wait; wait, err = ask() {
		if time.Since(began) >= roomWait {
			return rpctypes.ErrGRPCRequestTooManyRequests
		}
		g.census.refresh()
		select {
		case <-poll.C:
		case <-ctx.Done():
			return endOf(ctx)
		}
	}
	return err
}

// admitBytes holds a write back while history fills the quota, and refuses it once live data does.
func (g *Gate) admitBytes(ctx context.Context, c client, d *demand) error {
	if d.stored == 0 || g.pipe.Quota == 0 {
		return nil
	}
	return g.hold(ctx, c, d, func() (wait bool, err error) {
		inUse := g.store.server.Backend().SizeInUse()
		// Under an alarm etcd refuses the write, and names the reason.
		if !g.pipe.tight(inUse) || len(g.store.server.Alarms()) > 0 {
			return false, nil
		}
		l, bytes := level{inUse: inUse, compacted: g.store.compacted()}, d.stored
		if stock := g.census.stock.Load(); stock != nil {
			l.finished, l.filled = stock.finished, stock.filled
		}
		if s := g.census.latest.Load(); s != nil {
			bytes += s.records.most(d.copied)
		}
		switch g.pipe.judge(account{c, bytes < mediumWrite}, bytes, l, time.Now()) {
		case waits:
			return true, nil
		case overdue:
			if !g.census.fillsQuota() {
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
	if status, ok := response.(*pb.StatusResponse); ok && status != nil && g.pipe.Quota > 0 {
		status.DbSizeQuota = g.pipe.Quota
	}
	return response, err
}
