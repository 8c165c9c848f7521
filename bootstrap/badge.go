package bootstrap

// Own is what a board knows of itself at this very moment. A State may be older: the first badge of a board comes
// before its first decision.
type Own struct {
	Self     Self // ID is the one under which it gossips
	Seq      uint64
	Version  string
	Etcd     int // the minor version of its etcd
	Want     Want
	Disk     Disk
	Fits     Match // whether this machine is the one of the identity on its disk
	Measures Measures
	Kept     Pace   // that is on its disk
	Log      Mark   // of its running member; zero: none runs
	Plan     string // digest of the plan that it knows; "" none
	Was      string // an ID that this very machine had before; "" none
	Snapshot int64  // revision of the newest verified snapshot that it keeps of its cluster; 0: none
	Secret   Secrets
	Restore  RestoreFile
}

// Badge is what a board tells about itself, as the others will see it in their Peers.
func Badge(s State, o Own) Peer {
	p := Peer{Format: badgeFormat, Answers: true, Seq: o.Seq, Version: o.Version, Etcd: o.Etcd,
		ID: o.Self.ID, Life: o.Self.Life, Name: o.Self.Name, Address: o.Self.Address, PeerURL: o.Self.PeerURL,
		ClientURL: o.Self.ClientURL,
		Role:      Role(s), State: s.Row, Plan: o.Plan, Was: o.Was,
		Boards: o.Want.Boards, Voters: o.Want.Voters, ReplaceAfter: o.Want.ReplaceAfter, Heartbeat: o.Want.Heartbeat,
		GossipPort: o.Want.GossipPort, Vote: o.Want.Vote, Preferences: o.Want.Preferences,
		JoinOnly: !Founds(o.Want, o.Disk), Restarts: !PendingRestart(s).Since.IsZero(), Mislists: Mislisted(s),
		Measures: Measures{Sync: o.Measures.Sync}, Failing: o.Disk.Errors > 0,
		Epoch: o.Secret.Epoch, Unsettled: !o.Secret.settled()}
	p.Epoch.Finish = false // others follow who goes further
	if p.ReplaceAfter == 0 {
		p.ReplaceAfter = -1 // never
	}
	if o.Fits == MatchOther || o.Fits == MatchLikely {
		// Nothing of what a copied card says is this board's.
		return p
	}
	p.Twin, p.Missed, p.Seat, p.Measures, p.Snapshot = IsTwin(s), LongestMissing(s), Offer(s), o.Measures, o.Snapshot
	if s.Shadow != "" {
		p.Changes, p.Original = s.Disk.Changes, showsOriginal(s)
	}
	p.Cluster, p.Data = o.Disk.Cluster, o.Disk.State == DiskMember || o.Disk.State == DiskDamaged
	if !p.Data {
		// Only the ways between members set the pace, and every change of a badge wakes all boards.
		p.Measures.Trip = 0
	}
	if o.Plan == "" {
		p.Restore = o.Restore.shown()
	}
	p.Healthy, p.Alarms, p.AlarmOf, p.ShutOut = Healthy(s), s.Etcd.Alarms, s.Etcd.AlarmOf, s.Etcd.ShutOut
	p.Differs = s.Etcd.Fault == FaultDiverged || s.Etcd.Fault == FaultConflict
	if s.Cluster.ID == o.Disk.Cluster {
		p.Keys = s.Cluster.Keys // of another cluster they would tell nothing of this one's
	}
	// Never of a log that only lies here: what of it was not committed may yet be
	// overwritten, and others would take that for a loss.
	p.Log = o.Log
	if next := Unkept(s); next == 0 || next == o.Kept {
		// Others follow it, so it must not be forgotten by a restart.
		p.Pace = SteeredPace(s)
	}
	if o.Disk.Signature == MatchSame && o.Disk.State == DiskMember {
		p.Member = o.Disk.Member
	}
	return p
}
