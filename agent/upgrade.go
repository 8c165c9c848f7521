package agent

import (
	"context"

	"muster/agent/control"
	"muster/bootstrap/etcd"
)

// unagreed is the version of a new cluster until its leader has heard from all members (etcd v3.7.3
// server/etcdserver/version/monitor.go, decideClusterVersion).
const unagreed = "3.0.0"

// beforeUpgrade returns what is to be done before etcd starts from the data of a stopped member, or nil. As soon as all
// members run a newer minor version, that may change the data so that the one before cannot read it any more. So each
// of them keeps a snapshot of what it had. old says of which cluster, version and member that is.
// After a crash the start before has kept one, and each retry would push an older snapshot out of the store.
func (k *keeper) beforeUpgrade(old control.Snapshot, crashed bool) func(context.Context) {
	if crashed || old.Etcd == "" || old.Etcd == unagreed || etcd.Minor(old.Etcd) >= etcd.Minor(etcd.Version()) {
		return nil
	}
	return func(ctx context.Context) {
		log := k.log.With().Str("etcd", etcd.Version()).Str("etcd_before", old.Etcd).Logger()
		s, err := k.store.TakeStopped(ctx, etcd.DatabasePath(k.dir.Path("etcd")), old, k.reader)
		k.look()
		if err != nil {
			// A member that stays away for want of room would cost the cluster more.
			log.Warn().Err(err).Msg("etcd is upgraded without a snapshot of this member's data; the other members " +
				"keep theirs")
			return
		}
		log.Info().Str("snapshot", s.Name).Int64("bytes", s.Packed).
			Msg("a snapshot of this member's data was kept, because the etcd that starts now is newer")
	}
}
