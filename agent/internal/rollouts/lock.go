package rollouts

import (
	"context"
	"errors"
	"time"

	"muster/agent/internal/monitor"
	"muster/agent/internal/rollouts/decision"
	"muster/bootstrap/etcd"
	"muster/internal/rollout"
)

// lockRetry is the pause after a request for the lock that failed.
const lockRetry = time.Second

// lockClient takes and releases the lock in the background, one request at a time. The monitor reads it.
type lockClient struct {
	busy     bool
	failedAt time.Time
	doubt    time.Time // see decision.Lock
	holders  string    // the other board that showed a trial in the last pass
}

// act carries out the decision's effect on the lock. The caller holds s.mu.
func (l *lockClient) act(ctx context.Context, s *Service) {
	m, do := s.fleet.Monitor, s.decision.Do
	m.WatchRolloutLock(s.facts.WatchesLock())
	holders := ""
	for _, p := range s.facts.State.Peers {
		if p.Alive && rollout.ParseMetadata(p.Rollout).Step.Holds() {
			if holders != "" {
				holders = "a batch" // its boards come and go while the lock stays
				break
			}
			holders = p.ID
		}
	}
	if holders != l.holders {
		m.Refresh.Send() // a standby polls seldom, and may be next or get the owner's next command
	}
	l.holders = holders
	if do != decision.TakeLock && do != decision.ReleaseLock || l.busy || time.Since(l.failedAt) < lockRetry {
		return
	}
	token, change := rollout.TokenOf(s.facts.State.Self.ID), (*etcd.Client).ReleaseRolloutLock
	if l.busy = true; do == decision.TakeLock {
		// The trial must not end on a reading from before the grant.
		change, l.doubt = (*etcd.Client).TakeRolloutLock, time.Now()
	}
	s.background.Go(func() {
		err := changeLock(ctx, m, token, change)
		s.mu.Lock()
		defer s.mu.Unlock()
		l.busy = false
		switch {
		case err != nil:
			s.config.Log.Debug().Err(err).Msg("cannot acquire or release the rollout lock, will retry")
			if l.failedAt = time.Now(); do == decision.TakeLock {
				l.doubt = l.failedAt
			}
		case do == decision.TakeLock && l.failedAt.IsZero():
			l.doubt = time.Time{}
		}
		s.Changed.Send()
	})
}

// changeLock makes one request, and tells the monitor who holds the lock afterwards.
func changeLock(ctx context.Context, m *monitor.Cluster, token rollout.Token,
	change func(*etcd.Client, context.Context, uint32) (uint32, error)) error {
	t := m.Target()
	if len(t.Endpoints) == 0 {
		return errors.New("cannot reach any member of the cluster")
	}
	c, err := etcd.Dial(t.Client())
	if err != nil {
		return err
	}
	defer c.Close()
	holder, err := change(c, ctx, uint32(token))
	if err == nil {
		m.RecordRolloutLock(monitor.RolloutLock{Holder: holder, At: time.Now()})
	}
	return err
}

// Close waits for the requests and transfers in the background, which time out within seconds.
func (s *Service) Close() error {
	s.Packages.Close()
	s.background.Wait()
	return nil
}
