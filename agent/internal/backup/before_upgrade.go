package backup

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// upgradeTries is how often an agent tries the snapshot before an upgrade. Each try may copy the whole database.
const upgradeTries = 3

// BeforeUpgrade returns what is to be done before etcd starts from the data of a stopped member, or nil. As soon as all
// members run a newer minor version, that may change the data so that the one before cannot read it any more. So each
// of them keeps a snapshot of what it had. old says of which cluster, version and member that is.
// One is enough: if each retry after a crash kept another, they would push the older snapshots out of the store.
func (k *Service) BeforeUpgrade(old control.Snapshot) func(context.Context) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if old.Etcd == "" || old.Etcd == etcd.Unagreed() || etcd.Minor(old.Etcd) >= etcd.Minor(etcd.Version()) ||
		k.tried >= upgradeTries {
		return nil
	}
	k.tried++
	return func(ctx context.Context) {
		log := k.log.With().Str("etcd", etcd.Version()).Str("etcd_before", old.Etcd).Logger()
		s, err := k.store.TakeStoppedWith(ctx, etcd.DatabasePath(k.dir.Path("etcd")), k.Manifest(), old,
			k.reader)
		k.reload()
		if err != nil {
			// A member that stays away for want of room would cost the cluster more.
			log.Warn().Err(err).Msg("etcd is upgraded without a snapshot of this member's data; the other members " +
				"keep theirs")
			return
		}
		k.mu.Lock()
		k.tried = upgradeTries
		k.mu.Unlock()
		log.Info().Str("snapshot", s.Name).Int64("bytes", s.Packed).
			Msg("a snapshot of this member's data was kept, because the etcd that starts now is newer")
	}
}
