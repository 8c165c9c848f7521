package backup

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// maxUpgradeAttempts limits the attempts at the snapshot before an upgrade. Each may copy the whole database.
const maxUpgradeAttempts = 3

// BeforeUpgrade returns a function that snapshots the stopped member's data before a newer minor version of etcd starts
// on it, or nil if no snapshot is needed. old gives the data's cluster, etcd version and member.
//
// Once all members run the newer version, etcd may convert the data to a form that the older one cannot read, so each
// member saves its own. One snapshot is enough: another at every restart after a crash would push older snapshots out
// of the store.
func (s *Service) BeforeUpgrade(old control.Snapshot) func(context.Context) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if old.Etcd == "" || old.Etcd == etcd.Unagreed() || etcd.Minor(old.Etcd) >= etcd.Minor(etcd.Version()) ||
		s.upgradeAttempts >= maxUpgradeAttempts {
		return nil
	}
	s.upgradeAttempts++
	return func(ctx context.Context) {
		log := s.log.With().Str("etcd", etcd.Version()).Str("etcd_before", old.Etcd).Logger()
		snap, err := s.store.TakeStopped(ctx, etcd.DatabasePath(s.dir.Path("etcd")), s.Manifest(), old,
			s.reader)
		s.reload()
		if err != nil {
			// Start anyway: a member that stays down for lack of disk space would cost the cluster more.
			log.Warn().Err(err).Msg("could not take a snapshot of this member's data, upgrading etcd without one. " +
				"The other members take their own snapshots. Check the free disk space on this board")
			return
		}
		s.mu.Lock()
		s.upgradeAttempts = maxUpgradeAttempts
		s.mu.Unlock()
		log.Info().Str("snapshot", snap.Name).Int64("bytes", snap.Packed).
			Msg("saved a snapshot of this member's data before starting a newer version of etcd")
	}
}
