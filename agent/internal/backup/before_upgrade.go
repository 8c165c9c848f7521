package backup

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// upgradeTries is how often an agent tries the snapshot before an upgrade. Each try may copy the whole database.
const maxUpgradeAttempts = 3

// BeforeUpgrade returns what is to be done before etcd starts from the data of a stopped member, or nil. As soon as all
// members run a newer minor version, that may change the data so that the one before cannot read it any more. So each
// of them keeps a snapshot of what it had. old says of which cluster, version and member that is.
// One is enough: if each retry after a crash kept another, they would push the older snapshots out of the store.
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
		snap, err := s.store.TakeStoppedWith(ctx, etcd.DatabasePath(s.dir.Path("etcd")), s.Manifest(), old,
			s.reader)
		s.reload()
		if err != nil {
			// A member that stays away for want of room would cost the cluster more.
			log.Warn().Err(err).Msg("etcd is upgraded without a snapshot of this member's data; the other members " +
				"keep theirs")
			return
		}
		s.mu.Lock()
		s.upgradeAttempts = maxUpgradeAttempts
		s.mu.Unlock()
		log.Info().Str("snapshot", snap.Name).Int64("bytes", snap.Packed).
			Msg("a snapshot of this member's data was kept, because the etcd that starts now is newer")
	}
}
