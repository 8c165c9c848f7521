package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"muster/agent/control"
	"muster/agent/internal/monitor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

const (
	// maintenanceTimeout bounds a compaction or a defragmentation, which take minutes on a slow card. A member that
	// dies meanwhile ends the call within seconds.
	maintenanceTimeout = time.Hour
	// recountTimeout bounds the wait for another member's compaction, so that a stuck member stops no further ones.
	recountTimeout = 10 * time.Second
	// sizePollTimeout bounds a poll of the database sizes. A busy member does not answer at all.
	sizePollTimeout = time.Second
	// earlyEventEvery is the least time between two events about early compactions. A fast writer causes several a
	// second, which would replace all other events within minutes.
	earlyEventEvery = 10 * time.Minute
)

// maintenance frees space in the database. It runs one operation or poll of the sizes at a time, independently of
// membership changes.
type maintenance struct {
	task
	progress bootstrap.Maintenance
	changed  bool   // the local database or the alarms have changed since the last poll began
	failure  string // the last error that was logged

	earlyEvent time.Time // of the last event about an early compaction
}

func newMaintenance() maintenance {
	return maintenance{timeout: maintenanceTimeout, results: make(chan outcome, 1), cancel: func() {}}
}

// startMaintenance begins a Compact, Defragment or ClearSpace in the background.
func (a *Agent) startMaintenance(ctx context.Context, act bootstrap.Action) error {
	t, read := a.fleet.monitor.Target(), a.fleet.monitor.Read()
	if a.board.state.Etcd.Learner {
		a.finishMaintenance(outcome{action: act, from: time.Now(), err: a.etcd.Defragment()})
		return nil
	}
	if a.maintenance.begin(ctx, func(ctx context.Context) outcome {
		out := outcome{action: act, from: time.Now()}
		out.idle, out.err = runMaintenance(ctx, t, read, act)
		return out
	}) {
		a.maintenance.progress = a.maintenance.progress.Begin(act)
	}
	return nil
}

// memberURL returns the client URL of a member, or "".
func memberURL(t monitor.Target, read monitor.Reading, member string) string {
	if member == read.Local.MemberID {
		return t.Local
	}
	for _, m := range read.Members {
		if m.ID == member && len(m.ClientURLs) > 0 {
			return m.ClientURLs[0]
		}
	}
	return ""
}

// runMaintenance carries out an action on its target, or on the local member if it has none. idle reports that there
// was nothing to do.
func runMaintenance(ctx context.Context, t monitor.Target, read monitor.Reading,
	act bootstrap.Action) (idle bool, err error) {
	url := memberURL(t, read, cmp.Or(act.Target, read.Local.MemberID))
	c, _, err := reachMember(ctx, t, url, act.Target)
	if err != nil {
		return false, err
	}
	defer c.Close()
	switch act.Do {
	case bootstrap.Compact:
		did, err := c.Compact(ctx, act.Revision)
		if err == nil {
			recount(ctx, t, read, act.Recount)
		}
		return !did, err
	case bootstrap.Defragment:
		return false, c.Defragment(ctx, url)
	}
	for _, member := range act.Alarmed {
		if err := c.ClearAlarm(ctx, member, bootstrap.AlarmSpace); err != nil {
			return false, err
		}
	}
	return false, nil
}

// recount waits for the members' compactions, and brings their bytes in use up to date. A failure only leaves a figure
// too high until the next writes.
func recount(ctx context.Context, t monitor.Target, read monitor.Reading, members []string) {
	ctx, cancel := context.WithTimeout(ctx, recountTimeout)
	defer cancel()
	var asking sync.WaitGroup
	for _, member := range members {
		asking.Go(func() {
			if c, _, err := reachMember(ctx, t, memberURL(t, read, member), member); err == nil {
				_ = c.Recount(ctx)
				c.Close()
			}
		})
	}
	asking.Wait()
}

// reachMember connects to one client URL and checks who answers, because addresses move between boards. An empty member
// means any member of the cluster.
func reachMember(ctx context.Context, t monitor.Target, url, member string) (*etcd.Client, etcd.Status, error) {
	if url == "" {
		return nil, etcd.Status{}, errors.New("the etcd member currently has no client URL (it may not have started yet)")
	}
	t.Endpoints = []string{url}
	c, err := etcd.Dial(t.Client())
	if err != nil {
		return nil, etcd.Status{}, err
	}
	s, err := c.Status(ctx, url)
	if err == nil && (s.ClusterID != t.Cluster || member != "" && s.MemberID != member) {
		err = fmt.Errorf("reached an unexpected member (%s of cluster %s) at %s, so that address may have moved to "+
			"another board", s.MemberID, s.ClusterID, url)
	}
	if err != nil {
		c.Close()
		return nil, etcd.Status{}, err
	}
	return c, s, nil
}

// pollDatabaseSizes asks the voters for their database sizes if a poll is due. Call it after act, so that maintenance
// takes precedence.
func (a *Agent) pollDatabaseSizes(ctx context.Context) {
	if a.fleet == nil || a.maintenance.busy {
		return
	}
	voters := bootstrap.ReportsDue(a.board.state, a.maintenance.changed)
	if len(voters) == 0 {
		return
	}
	t, read := a.fleet.monitor.Target(), a.fleet.monitor.Read()
	a.maintenance.changed = false
	a.maintenance.begin(ctx, func(ctx context.Context) outcome {
		return outcome{reports: readDatabaseSizes(ctx, t, read, voters)}
	})
}

// readDatabaseSizes asks the voters at the same time. The alarms are those of the local member.
func readDatabaseSizes(ctx context.Context, t monitor.Target, read monitor.Reading, voters []string) bootstrap.DatabaseReports {
	ctx, cancel := context.WithTimeout(ctx, sizePollTimeout)
	defer cancel()
	v := bootstrap.DatabaseReports{AsOf: time.Now(), Databases: make([]bootstrap.Database, len(voters))}
	var asking sync.WaitGroup
	for i, member := range voters {
		asking.Go(func() {
			c, s, err := reachMember(ctx, t, memberURL(t, read, member), member)
			if err != nil {
				return
			}
			defer c.Close()
			d, alarmed := s.Database()
			d.Quota = cmp.Or(d.Quota, read.Local.Quota)
			if v.Databases[i] = d; member == read.Local.MemberID {
				v.Alarmed, v.Term = alarmed, s.Term
			}
		})
	}
	asking.Wait()
	v.Databases = slices.DeleteFunc(v.Databases, func(d bootstrap.Database) bool { return d.Member == "" })
	return v
}

// handleMaintenanceResult records a finished maintenance operation or poll of the database sizes.
func (a *Agent) handleMaintenanceResult(out outcome) {
	a.maintenance.busy = false
	if out.action.Do == "" {
		a.maintenance.progress = a.maintenance.progress.WithReports(out.reports)
		return
	}
	a.finishMaintenance(out)
	if out.action.Do == bootstrap.ClearSpace {
		a.fleet.refreshMembers()
	}
}

// isEvent reports whether an operation that has just ended becomes an event, and notes that. Each is worth one, because
// it makes watchers read again or pauses a member.
func (m *maintenance) isEvent(row bootstrap.Row, now time.Time) bool {
	if row != bootstrap.SpaceTight {
		return true
	}
	if now.Sub(m.earlyEvent) < earlyEventEvery {
		return false
	}
	m.earlyEvent = now
	return true
}

// finishMaintenance records and logs the result of a maintenance operation.
func (a *Agent) finishMaintenance(out outcome) {
	m, act, now := &a.maintenance, out.action, time.Now()
	m.progress = m.progress.After(act, out.from, now, out.err)
	switch {
	case out.err == nil && !out.idle:
		m.failure = ""
		a.board.log.Info().Str("state", string(act.Row)).Str("do", string(act.Do)).Dur("took_ms", now.Sub(out.from)).
			Msg(act.Why)
		if m.isEvent(act.Row, now) {
			a.reports.events.Add(control.Event{Kind: "space", Name: string(act.Do), Text: act.Why})
		}
	case out.err != nil && out.err.Error() != m.failure:
		m.failure = out.err.Error()
		a.reports.failed(act, out.err)
	}
}

// handleSpaceReport reacts to a change of the local database.
func (a *Agent) handleSpaceReport(e etcd.Event) {
	a.maintenance.changed = true
	if e.Alarmed {
		a.fleet.refreshMembers()
	}
}

// reset forgets all maintenance when etcd has ended. Its next start may be in another cluster, with lower revisions.
func (m *maintenance) reset() {
	m.cancel()
	m.progress = bootstrap.Maintenance{}
}
