package snapshots

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/wake"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/internal/problem"
)

// usage is what live keys take of a member, in bytes of its database and of its index.
type usage struct{ database, index int64 }

// pageSizes are those of the members' files, which may come from different systems.
type pageSizes []int64

// usageOf returns what a key takes of the member whose pages it fits worst.
func (p pageSizes) usageOf(k *etcd.Key) (u usage) {
	if k == nil {
		return u
	}
	for _, page := range p {
		u.database = max(u.database, k.StoredSize(page))
	}
	u.index = bootstrap.IndexMemory(len(k.Name))
	return u
}

// askPageSizes asks all members at once. If none tells, this board's own page size is the best guess.
func (x *restorer) askPageSizes(ctx context.Context) pageSizes {
	sizes := make(pageSizes, len(x.endpoints))
	var asking sync.WaitGroup
	for i, endpoint := range x.endpoints {
		asking.Go(func() { sizes[i] = x.now.PageSize(ctx, endpoint) })
	}
	asking.Wait()
	slices.Sort(sizes)
	if sizes = slices.DeleteFunc(slices.Compact(sizes), func(size int64) bool { return size == 0 }); len(sizes) == 0 {
		return pageSizes{int64(os.Getpagesize())}
	}
	return sizes
}

func (u usage) plus(o usage) usage  { return usage{u.database + o.database, u.index + o.index} }
func (u usage) minus(o usage) usage { return usage{u.database - o.database, u.index - o.index} }

// growth is what the writes of a plan add to the live data.
type growth struct {
	pages   pageSizes
	deleted usage // what the deletions free
	puts    bool  // there are other writes
	put     usage // what the other writes add
	peak    usage // the most that put has been
	// leases has the lease of each key that is written, with the memory of the keys that are new to it.
	leases map[int64]int64
}

func (g *growth) add(d difference) {
	if g.leases == nil {
		g.leases = map[int64]int64{}
	}
	if d.old == nil {
		g.deleted = g.deleted.plus(g.pages.usageOf(d.now))
		return
	}
	g.puts = true
	g.put = g.put.plus(g.pages.usageOf(d.old)).minus(g.pages.usageOf(d.now))
	g.peak = usage{max(g.peak.database, g.put.database), max(g.peak.index, g.put.index)}
	if lease := d.old.Lease; lease != 0 {
		var added int64
		if d.now == nil || d.now.Lease != lease {
			added = d.old.LeasedMemory()
		}
		g.leases[lease] += added
	}
}

// growthRefusal returns why live data must not grow by so much. A bound that it comes no nearer to does not count.
func (l Limits) growthRefusal(live, more usage) problem.Problem {
	after := live.plus(more)
	if p := l.refusal(oldKeys, after.database, mostQuota()); p.ID != "" && more.database > 0 {
		return p
	}
	if more.index <= 0 {
		return problem.Problem{}
	}
	return l.countRefusal(after.index/bootstrap.KeyMemory, "keys"+longNames,
		func(memory int64) int64 { return bootstrap.LoadLimit(memory).Keys })
}

const longNames = " (a key with a long name counts as several)"

// countRefusal returns why the voters cannot hold so many things. bound returns their limit.
func (l Limits) countRefusal(count int64, things string, bound func(memory int64) int64) problem.Problem {
	most := bound(l.Voters.Memory)
	if most == 0 || count <= most {
		return problem.Problem{}
	}
	const gib = 1 << 30
	memory := fmt.Sprintf("%dMiB", mib(count*gib/bound(gib)*10/9)+1) // with a tenth to spare
	return problem.RestoreRefused.Found(fmt.Sprintf("the cluster would have %d %s, but %s can hold only %d with its "+
		"%dMiB of memory", count, things, l.Voters.Board, most, l.Voters.Memory>>20)).
		Because(problem.RestorePart.Remedy().Then(problem.MemoryForKeys.Remedy(memory)))
}

// checkRoom sets Restored.Refusal if the live data would pass a bound of the weakest member. History does not count,
// because the boards drop it for room.
func (x *restorer) checkRoom(ctx context.Context) error {
	refusal, err := x.keyRefusal(ctx)
	if err == nil && refusal.ID == "" {
		refusal, err = x.leaseRefusal(ctx)
	}
	if err == nil && refusal.ID == "" {
		refusal, err = x.leasedKeysRefusal(ctx)
	}
	if err != nil || refusal.ID == "" {
		return err
	}
	if x.Request.FromHistory() { // the other steps take time, in which the history may go
		refusal = refusal.Because(problem.SaveHistory.Remedy(strconv.FormatInt(x.Request.Revision, 10)).Then(refusal.Remedy))
	}
	x.done.Refusal, x.done.Refused = refusal.Text(), refusal.Fields()
	return nil
}

// keyRefusal returns why the keys do not fit, even after the deletions.
func (x *restorer) keyRefusal(ctx context.Context) (none problem.Problem, err error) {
	g := x.growth
	if !g.puts {
		return none, nil
	}
	least := x.leastQuota(ctx)
	limits := Limits{Quota: least.Quota, QuotaOn: "member " + least.MemberID, Voters: x.Voters}
	full := least.Alarms&bootstrap.AlarmSpace != 0
	// The bytes in use bound both measures, which spares most restores from reading all keys.
	atMost := usage{least.DBInUse, least.DBInUse / etcd.LeastStoredSize * bootstrap.KeyMemory}
	if !full && least.DBInUse > 0 && limits.growthRefusal(atMost, g.peak).ID == "" {
		return none, nil
	}
	var live usage
	for k, err := range x.now.LiveKeys(ctx, "", 0) {
		if err != nil {
			return none, err
		}
		live = live.plus(g.pages.usageOf(&k))
	}
	if full {
		// Under NOSPACE etcd also refuses a put that adds nothing, so the deletions alone must end the alarm.
		after := live.minus(g.deleted).plus(g.peak)
		if p := limits.refusal(oldKeys, after.database, mostQuota()); p.ID != "" {
			return p, nil
		}
	}
	return limits.growthRefusal(live, g.peak.minus(g.deleted)), nil
}

func (x *restorer) leaseRefusal(ctx context.Context) (none problem.Problem, err error) {
	if len(x.growth.leases) == 0 || x.Voters.Memory == 0 {
		return none, nil
	}
	present, err := x.now.Leases(ctx)
	if err != nil {
		return none, err
	}
	added := len(x.growth.leases)
	for _, id := range present {
		if _, known := x.growth.leases[id]; known {
			added--
		}
	}
	if added == 0 {
		return none, nil
	}
	return Limits{Voters: x.Voters}.countRefusal(int64(len(present)+added), "leases",
		func(memory int64) int64 { return bootstrap.LoadLimit(memory).Leases }), nil
}

// leasedKeysRefusal returns why one lease cannot have all its keys.
func (x *restorer) leasedKeysRefusal(ctx context.Context) (none problem.Problem, err error) {
	taken := maps.Clone(x.growth.leases)
	maps.DeleteFunc(taken, func(_, added int64) bool { return added == 0 })
	if len(taken) == 0 || x.Voters.Memory == 0 {
		return none, nil
	}
	for k, err := range x.now.LiveKeys(ctx, "", 0) {
		if err != nil {
			return none, err
		}
		if taken[k.Lease] > 0 {
			taken[k.Lease] += k.LeasedMemory()
		}
	}
	var most int64
	for _, memory := range taken {
		most = max(most, memory)
	}
	short := etcd.Key{}.LeasedMemory()
	return Limits{Voters: x.Voters}.countRefusal((most+short-1)/short, "keys on one lease"+longNames,
		func(memory int64) int64 { return etcd.LeaseMemory(memory) / short }), nil
}

// leastQuota returns the status of the member with the smallest quota; zero if none tells.
func (x *restorer) leastQuota(ctx context.Context) (least etcd.Status) {
	const patience = 3 * time.Second // for a member that is off
	for _, endpoint := range x.endpoints {
		asking, cancel := context.WithTimeout(ctx, patience)
		s, err := x.now.Status(asking, endpoint)
		cancel()
		if err == nil && s.Quota > 0 && (least.Quota == 0 || s.Quota < least.Quota) {
			least = s
		}
	}
	return least
}

// roomWait is how long one write of a restore waits for the boards to make room.
const roomWait = 5 * time.Minute

// withRoom repeats a write while the cluster has no room for it. Deleted keys and their restored copies can fill a bound
// together. The boards then drop all history, and the plan on disk is all that is left of the old values.
func (x *restorer) withRoom(ctx context.Context, write func() error) error {
	err := write()
	if !errors.Is(err, etcd.ErrNoRoom) {
		return err
	}
	control.SayWait(ctx, problem.RestoreNeedsRoom.Err(fmt.Sprintf("the restore is waiting up to %.0f minutes for "+
		"space in the cluster: %v",
		roomWait.Minutes(), err)))
	// A member answers nothing while it is defragmented, so any error after the first refusal is retried.
	for end := time.Now().Add(roomWait); err != nil && !errors.Is(err, etcd.ErrLeaseEnded); err = write() {
		if errors.Is(err, etcd.ErrReplaced) {
			return err
		}
		if !errors.Is(err, etcd.ErrNoRoom) {
			x.unsure = max(x.unsure, x.plan.made+1)
		}
		if time.Now().After(end) {
			return fmt.Errorf("gave up waiting for space in the cluster after %.0f minutes: %w",
				roomWait.Minutes(), err)
		}
		if !wake.Sleep(ctx, time.Second) {
			return errors.Join(err, ctx.Err())
		}
	}
	return err
}
