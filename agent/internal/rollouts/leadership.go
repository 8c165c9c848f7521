package rollouts

import (
	"context"
	"errors"
	"time"

	"muster/agent/internal/monitor"
	"muster/agent/internal/rollouts/decision"
	"muster/bootstrap/etcd"
)

// leadRetry leaves another board that has just been made leader the time for its purpose, such as moving a seat.
const leadRetry = 5 * time.Second

// takeLead carries out decision.TakeLead in the background. The caller holds s.mu.
func (s *Service) takeLead(ctx context.Context) {
	if s.decision.Do != decision.TakeLead || time.Since(s.leadAsked) < leadRetry {
		return
	}
	s.leadAsked = time.Now()
	m, leader, own := s.fleet.Monitor, s.facts.State.Etcd.LedBy, s.facts.State.Disk.Member
	s.background.Go(func() {
		if err := moveLeader(ctx, m, leader, own); err != nil {
			s.config.Log.Warn().Err(err).Msg("cannot move the leadership to this board to test the new version as " +
				"leader, will retry. If this repeats, run `agent rollout` on this board")
		}
		m.Refresh.Send()
	})
}

func moveLeader(ctx context.Context, m *monitor.Cluster, from, to string) error {
	c, err := etcd.Dial(m.Target().Client())
	if err != nil {
		return err
	}
	defer c.Close()
	for _, member := range m.Read().Members {
		if member.ID == from && len(member.ClientURLs) > 0 {
			return c.MoveLeader(ctx, member.ClientURLs[0], to)
		}
	}
	return errors.New("the leader's address is not known")
}
