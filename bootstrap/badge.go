package bootstrap

import "time"

// Peer is a board of the fleet: what its badge in gossip says, and below that where and how gossip sees it.
//
// The tags are the keys of the badge, short because there is room for 512 bytes; badge_encoding.go reads them. A new key
// must differ from all others by more than its case: earlier versions take it for the other one (package
// encoding/json).
type Peer struct {
	ID           string        `json:"ID" badge:"b"`      // 16 hex digits
	Life         string        `json:"Life" badge:"l"`    // random ID born with the data directory, 16 hex digits
	Name         string        `json:"Name" badge:"n"`    // host name as the board has it; not unique
	Seq          uint64        `json:"Seq" badge:"q"`     // of two badges of one board the higher is the present one
	Answers      bool          `json:"Answers" badge:"5"` // its version answers when gossip asks whether it lives
	Version      string        `json:"Version" badge:"v"`
	Format       int           `json:"Format" badge:"$"`   // of the badge itself; 0 means 1
	Etcd         int           `json:"Etcd" badge:"^"`     // the 7 of its etcd 3.7; 0: not known, as with older agents
	Twin         bool          `json:"Twin" badge:"2"`     // it has lately seen its own ID alive elsewhere
	Changes      int           `json:"Changes" badge:"%"`  // as in Origin; shown only while it sees its own ID alive elsewhere
	Original     bool          `json:"Original" badge:"~"` // it has found that the other board with its ID is a copy
	Was          string        `json:"Was" badge:"7"`      // an ID that this very machine had before; "" none
	Role         string        `json:"Role" badge:"r"`
	State        Row           `json:"State" badge:"s"`   // of its last decision
	Data         bool          `json:"Data" badge:"d"`    // it holds a member's data
	Cluster      string        `json:"Cluster" badge:"c"` // cluster ID of that data, hex
	Member       string        `json:"Member" badge:"m"`  // member ID of that data, hex; "" none, or not the board's own
	Plan         string        `json:"Plan" badge:"p"`    // digest of the founding plan it knows; "" none
	PeerURL      string        `json:"PeerURL" badge:"u"`
	ClientURL    string        `json:"ClientURL" badge:"k"`
	Healthy      bool          `json:"Healthy" badge:"h"`     // its etcd answers and has a leader
	Seat         Seat          `json:"Seat" badge:"t"`        // what it last gave as steward; Board is not told, the life is that board's alone
	Keys         Keys          `json:"Keys" badge:"e"`        // whether a key was ever written to its cluster
	Boards       int           `json:"Boards" badge:"B"`      // founding terms of its profile
	Voters       int           `json:"Voters" badge:"V"`      // the same
	JoinOnly     bool          `json:"JoinOnly" badge:"N"`    // it promises nothing: its profile says so, or its disk is not fit for it
	Mislists     string        `json:"Mislists" badge:"o"`    // the member that its own etcd lists elsewhere than that one's badge says
	Restarts     bool          `json:"Restarts" badge:"R"`    // it was asked to restart and has not yet
	Vote         Vote          `json:"Vote" badge:"9"`        // what its profile says of a seat for it
	Preferences  string        `json:"Preferences" badge:"!"` // as in Want
	Failing      bool          `json:"Failing" badge:"#"`     // the file system on its disk has errors
	Measures     Measures      `json:"Measures"`
	Pace         Pace          `json:"Pace" badge:"a"` // the fleet's, if it is the steward; zero else
	Log          Mark          `json:"Log" badge:"w"`  // of its running member; zero: none runs, or not known
	Alarms       Alarms        `json:"Alarms" badge:"z"`
	AlarmOf      string        `json:"AlarmOf" badge:"y"` // the member for which its etcd raises the graver one; "" not known
	ShutOut      bool          `json:"ShutOut" badge:"x"` // its etcd's access control lets its agent change nothing
	Differs      bool          `json:"Differs" badge:"j"` // its etcd ended because its data is not what the others hold
	Missed       Missed        `json:"Missed" badge:"g"`
	ReplaceAfter time.Duration `json:"ReplaceAfter" badge:"3,s"` // of its profile; below 0: never, 0: not known
	Heartbeat    time.Duration `json:"Heartbeat" badge:"4,ms"`   // of its profile, if that names it; 0: auto
	Snapshot     int64         `json:"Snapshot" badge:"6"`       // revision of the newest verified snapshot that it keeps; 0: none
	Restore      int64         `json:"Restore" badge:"rf"`       // revision of the snapshot beside its profile: see restore_file.go
	Epoch        Epoch         `json:"Epoch"`                    // that it is in, without Finish; zero: its version cannot change the secret
	Unsettled    bool          `json:"Unsettled" badge:"1"`      // its etcd has to restart for that

	Address    string    `json:"Address"`
	GossipPort int       `json:"GossipPort"` // at which it is seen; 0: not known
	Alive      bool      `json:"Alive"`
	Since      time.Time `json:"Since"`   // of the last change of Alive
	Doubled    bool      `json:"Doubled"` // two living boards show this ID, in different lives
}

// FirstRelease reports whether the board is known to run the first release of Muster. That one answers no questions of
// other boards, keeps no snapshots and knows nothing of revoked certificates.
func (p Peer) FirstRelease() bool { return !p.Answers && p.Version != "" }

// Missed is the voter that a steward has missed for the longest, and for how many whole minutes: whoever leads next
// goes on from there.
type Missed struct {
	Member  string `json:"Member" badge:"m"` // hex
	Minutes int    `json:"Minutes" badge:"n"`
	Silent  bool   `json:"Silent" badge:"s"` // its board is on, and raft does not hear of it
}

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
