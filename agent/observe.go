package agent

import (
	"cmp"
	"slices"
	"time"

	"muster/agent/internal/supervisor"
	"muster/agent/statedir"
	"muster/bootstrap"
	"muster/bootstrap/etcd"
)

// observe collects the current facts. It never waits for the network: remote facts are read in the background. It can
// block on the local disk, as when the data directory is reread after archiving.
func (a *Agent) observe(now time.Time) bootstrap.Observation {
	// If the host name is unreadable, the previous one stays in use.
	if renamed, _ := a.board.readHost(); renamed && a.fleet != nil {
		a.fleet.agree.setSelf(a.fleet.founder(&a.board))
	}
	o := bootstrap.Observation{
		Now: now,
		Self: bootstrap.Self{ID: a.board.record.ID, Life: a.board.record.Life, Name: a.board.host,
			Patience: a.board.patience, Memory: a.board.memory,
			Was: a.board.was, Etcd: etcd.Minor(etcd.Version())},
		Want: bootstrap.Want{Problem: a.profile.problem},
		Etcd: a.etcd.Facts(now),
	}
	if !a.etcd.Alive() {
		a.board.wear = a.board.wear.countHourly(now, etcd.Written())
	}
	a.board.recheckDisk(now, a.etcd.Alive())
	if a.board.disk.Hardware != bootstrap.MatchSame {
		// A network interface may appear late.
		a.board.readHardware()
		a.board.disk.Hardware = a.board.hardware.Matches(a.board.record.Fingerprints)
	}
	o.Local = a.localWarnings()
	o.FailedChange = a.reports.failedChange
	o.Failed, o.Refused = a.reports.failure, a.changer.refusal.explanation(now)
	o.Disk = a.board.disk
	o.Disk.Past = a.board.record.Past
	o.Disk.Memory, o.Disk.Fixed = a.board.storage.Memory, a.board.storage.Fixed
	o.Disk.Errors = a.board.storage.Errors(now)
	a.observeWrites(now, &o.Disk)
	if !o.Disk.Hangs {
		o.Disk.Volume = statedir.VolumeOf(a.board.dir.Path())
	}
	if o.Disk.Unwritable == bootstrap.FaultFull || o.Etcd.Fault == bootstrap.FaultFull {
		o.Disk.Shortage = a.board.dir.Shortage(cmp.Or(o.Disk.WriteError, o.Etcd.LastWords))
	}
	o.Disk.Watched, o.WitnessAnswers = a.board.watched == a.board.record.Life, a.witness.Answers
	o.Seat, o.Request, o.Succession = a.changer.seat, a.requests.Present(now), a.requests.Succession
	if o.Disk.Signature == bootstrap.MatchSame {
		a.ledger.Add(o.Disk.History.Ledger())
	}
	o.Ledger = a.ledger.Read()
	o.Space, o.Maintenance = a.etcd.Space(), a.maintenance.progress
	o.Restart, o.RestartLock = a.restartRequest(), a.restart.lock
	if a.fleet == nil {
		return o
	}
	o.Want = a.board.want(a.fleet.profile)
	a.fleet.observe(&o, &a.board, a.etcd)
	a.witness.learn(&o, &a.board)
	o.Unready, o.Checks = a.rollouts.Unready(o), a.rollouts.Checks(a.fleet.profile.Rollout.Checks)
	return o
}

// observe adds the facts about peers, founding and the cluster.
func (f *fleet) observe(o *bootstrap.Observation, b *board, child *supervisor.Etcd) {
	o.Self.PeerURL, o.Self.ClientURL, o.Self.Trouble = f.peerURL(), f.clientURL(), f.peers.trouble
	o.Self.Address = addressText(f.address.ip)
	if f.address.lacks != nil {
		o.Self.Lacks, o.Self.Remedy = f.address.lacks.Why, f.address.lacks.Help.Steps
	}
	f.address.checkRoutes(b.state)
	o.Local = append(f.address.warnings(), o.Local...)
	o.RestoreFile = f.restoreFileFacts(b)
	o.Kept = f.backups.Inventory()
	o.Plan, o.Founding = f.agree.machine.Chosen(), f.agree.status()
	if o.Failed == "" {
		o.Failed = f.agree.failure
	}
	o.Secret, o.Blocked = f.secretFacts(child), slices.Clone(f.ports.Blocked())
	o.Unreached, o.Admitted = f.portReports.active(o.Now), f.admissions.active(o.Now)
	if f.peers.gossip != nil {
		f.peers.observe(o, f.profile, f.rotator.Gossip())
		o.Link = f.peers.link(b.state)
	}
	o.Peers = f.departures.Read().FlagLeft(b.state, o.Peers)
	o.TimingInputs = f.timingFacts(b, child, o.Peers)
	read := f.monitor.Read()
	o.Cluster = bootstrap.Cluster{AsOf: read.ListAt, ID: read.ClusterID, Members: members(read.Members),
		Keys: read.Keys, Fenced: read.Fenced}
	o.Comparison = f.monitor.Hashes.Read()
	o.SeparateOtherCluster()
	if child.Ready() && !read.LocalAt.IsZero() {
		o.Etcd.Quorum = bootstrap.QuorumLost
		if read.Local.Leader != "" {
			o.Etcd.Quorum = bootstrap.QuorumHeld
		}
		o.Etcd.Leader, o.Etcd.LedBy = read.Local.Leader == read.Local.MemberID, read.Local.Leader
		o.Etcd.Learner, o.Etcd.InUse = read.Local.Learner, read.Local.DBInUse
		o.Etcd.Alarms, o.Etcd.AlarmOf = read.Local.Alarms, read.Local.AlarmOf
		o.Etcd.Downgrading = read.Local.Downgrading
	}
}
