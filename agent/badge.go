package agent

import (
	"time"

	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
	"muster/discovery"
)

// badge is what this board tells about itself.
func (f *fleet) badge(s *board, r *supervisor.Etcd) (discovery.Badge, error) {
	disk, plan := s.disk, ""
	disk.Memory, disk.Fixed, disk.Errors = s.storage.Memory, s.storage.Fixed, s.storage.Errors(time.Now())
	if p := s.state.Plan; p != nil {
		plan = p.Digest()
	}
	text, err := bootstrap.EncodeBadge(bootstrap.Badge(s.state, bootstrap.Own{
		Self: bootstrap.Self{ID: s.gossipID(), Life: s.record.Life, Name: s.host, PeerURL: f.peerURL(),
			ClientURL: f.clientURL()},
		Seq: s.record.Seq, Version: s.config.Version, Etcd: etcd.Minor(etcd.Version()),
		Want: s.want(f.profile), Disk: disk, Fits: s.fits(), Measures: measures(s.speed, s.state.Pacing.Own.Trip),
		Kept: s.record.Pace, Log: r.Applied(), Plan: plan, Was: formerID(s.was, s.state.Plan),
		Snapshot: f.backups.Newest(s.cluster()), Secret: f.secretFacts(r), Restore: f.lookAtRestoreFile(s),
	}), discovery.MaxBadge)
	if err != nil {
		return discovery.Badge{}, err
	}
	return discovery.ReadBadge(text)
}
