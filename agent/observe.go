package agent

import (
	"slices"
	"time"

	"muster/agent/internal/supervisor"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// observe gathers what is known at this instant. It waits for no other board: what must be asked for was read beside
// the loop. This board's own disk may hold it up, as when data was set aside and is read again.
func (a *Agent) observe(now time.Time) bootstrap.Observation {
	// What it was called last is as good where that cannot be read.
	if renamed, _ := a.self.readHost(); renamed && a.fleet != nil {
		a.fleet.agree.setSelf(a.fleet.founder(&a.self))
	}
	o := bootstrap.Observation{
		Now: now,
		Self: bootstrap.Self{ID: a.self.board.ID, Life: a.self.board.Life, Name: a.self.host, Patience: a.self.patience,
			Was: a.self.was, Etcd: etcd.Minor(etcd.Version())},
		Want: bootstrap.Want{Problem: a.profile.problem},
		Etcd: a.runner.Facts(now),
	}
	if !a.runner.Alive() {
		a.self.wear = a.self.wear.alone(now, etcd.Written())
	}
	a.self.lookAgain(now, a.runner.Alive())
	if a.self.disk.Hardware != bootstrap.MatchSame {
		// A network interface may come late.
		a.self.readHardware()
		a.self.disk.Hardware = a.self.hardware.Matches(a.self.board.Fingerprints)
	}
	o.Local = a.troubles()
	o.Failed, o.Refused = a.reports.failure, a.operator.refusal.told(now)
	o.Disk = a.self.disk
	o.Disk.Past = a.self.board.Past
	o.Disk.Memory, o.Disk.Fixed = a.self.storage.Memory, a.self.storage.Fixed
	o.Disk.Errors = a.self.storage.Errors(now)
	o.Disk.Watched, o.Recalled = a.self.watched == a.self.board.Life, a.witness.Recalled
	o.Seat, o.Order, o.Succession = a.operator.seat, a.orders.Present(now), a.orders.Succession
	if o.Disk.Signature == bootstrap.MatchSame {
		a.ledger.Add(o.Disk.History.Ledger())
	}
	o.Ledger = a.ledger.Read()
	o.Restart, o.Turn = a.restart.wish, a.restart.turn
	if a.fleet == nil {
		return o
	}
	o.Want = a.self.want(a.fleet.profile)
	a.fleet.observe(&o, &a.self, a.runner)
	a.witness.learn(&o, &a.self)
	return o
}

// observe adds what this board knows of its fleet, and of its place in it.
func (f *fleet) observe(o *bootstrap.Observation, s *self, r *supervisor.Runner) {
	o.Self.PeerURL, o.Self.ClientURL, o.Self.Trouble = f.peerURL(), f.clientURL(), f.others.trouble
	o.Self.Address = addressText(f.place.at)
	if f.place.lacks != nil {
		o.Self.Lacks, o.Self.Remedy = f.place.lacks.Why, f.place.lacks.Help
	}
	o.RestoreFile = f.lookAtRestoreFile(s)
	o.Plan, o.Founding = f.agree.machine.Chosen(), f.agree.status()
	if o.Failed == "" {
		o.Failed = f.agree.failure
	}
	o.Secret, o.Blocked = f.secretFacts(r), slices.Clone(f.reach.Read())
	if f.others.gossip != nil {
		f.others.lookAround(o, f.profile.Cluster, f.rotator.Gossip())
	}
	o.Pacing = f.pacing(s, r, o.Peers)
	read := f.watch.Read()
	o.Cluster = bootstrap.Cluster{AsOf: read.ListAt, ID: read.ClusterID, Members: members(read.Members),
		Keys: read.Keys, Fenced: read.Fenced}
	o.TellApart()
	if r.Serves() && !read.LocalAt.IsZero() {
		o.Etcd.Quorum = bootstrap.QuorumLost
		if read.Local.Leader != "" {
			o.Etcd.Quorum = bootstrap.QuorumHeld
		}
		o.Etcd.Leader, o.Etcd.LedBy = read.Local.Leader == read.Local.MemberID, read.Local.Leader
		o.Etcd.Learner = read.Local.Learner
		o.Etcd.Alarms, o.Etcd.AlarmOf = read.Local.Alarms, read.Local.AlarmOf
	}
}
