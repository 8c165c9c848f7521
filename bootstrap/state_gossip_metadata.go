package bootstrap

import (
	"strings"
	"time"
)

// Peer is another board of the fleet: the fields of its gossip metadata, followed by gossip's view of the board.
//
// The `gossip` tags are the wire keys (state_gossip_encoding.go), short because the metadata is limited to 512 bytes.
type Peer struct {
	// Board ID, 16 hex digits.
	ID string `json:"ID" gossip:"b"`
	// Its incarnation: a random ID created with the data directory, 16 hex digits.
	Life string `json:"Life" gossip:"l"`
	// Host name; not unique.
	Name string `json:"Name" gossip:"n"`
	// Counts the updates of one board's metadata; the highest is current.
	Seq uint64 `json:"Seq" gossip:"q"`
	// It answers liveness challenges. This is always set, because package discovery reads the key, here and in 0.6.0,
	// and does not challenge a board without it.
	Answers bool   `json:"Answers" gossip:"5"`
	Version string `json:"Version" gossip:"v"`
	// The metadata's format; 0 means 1.
	Format int `json:"Format" gossip:"$"`
	// Minor version of its etcd, the 7 of 3.7; 0: unknown.
	Etcd int `json:"Etcd" gossip:"^"`
	// It has recently seen another living board with its ID.
	Twin bool `json:"Twin" gossip:"2"`
	// Origin.Changes; set only while it sees another living board with its ID.
	Changes int `json:"Changes" gossip:"%"`
	// It has identified the other board with its ID as a copy.
	Original bool `json:"Original" gossip:"~"`
	// A former board ID of the same machine; "": none.
	Was  string `json:"Was" gossip:"7"`
	Role string `json:"Role" gossip:"r"`
	// The row of its last decision.
	State Row `json:"State" gossip:"s"`
	// It holds a member's data.
	Data bool `json:"Data" gossip:"d"`
	// Cluster ID of that data, hex.
	Cluster string `json:"Cluster" gossip:"c"`
	// Member ID of that data, hex; "" if there is none or the data is foreign.
	Member string `json:"Member" gossip:"m"`
	// Digest of its founding plan; "": none.
	Plan      string `json:"Plan" gossip:"p"`
	PeerURL   string `json:"PeerURL" gossip:"u"`
	ClientURL string `json:"ClientURL" gossip:"k"`
	// Its etcd answers and has a leader.
	Healthy bool `json:"Healthy" gossip:"h"`
	// The last seat that it offered as leader; Board is not sent, because Life identifies the board.
	Seat Seat `json:"Seat" gossip:"t"`
	// Whether a key was ever written to its cluster.
	Keys Keys `json:"Keys" gossip:"e"`
	// `boards` in its profile.
	Boards int `json:"Boards" gossip:"B"`
	// `voters` in its profile.
	Voters int `json:"Voters" gossip:"V"`
	// It takes no part in founding, because of its profile or its disk.
	JoinOnly bool `json:"JoinOnly" gossip:"N"`
	// A member whose gossip metadata differs from this board's local member list.
	Mislists string `json:"Mislists" gossip:"o"`
	// It has a restart pending.
	Restarts bool `json:"Restarts" gossip:"R"`
	// Its member will send its clients away before that restart, so other boards need not close their connections.
	Drains bool `json:"Drains,omitempty" gossip:"dr"`
	// It is powering off, or has done so.
	PowersOff bool `json:"PowersOff,omitempty" gossip:"po"`
	// Its agent has just started, and the one before did not stop cleanly.
	Abrupt bool `json:"Abrupt,omitempty" gossip:"fa"`
	// The ends of the IDs of the boards that it has seen drop out repeatedly, separated by spaces.
	Suspects string `json:"Suspects,omitempty" gossip:"fs"`
	// Its profile's preference for it as a voter.
	Vote Vote `json:"Vote" gossip:"9"`
	// Want.Preferences.
	Preferences string `json:"Preferences" gossip:"!"`
	// Want.Zone; unknown unless Preferences equals this board's.
	Zone int `json:"Zone,omitempty" gossip:"zn"`
	// Its file system has errors.
	Failing  bool     `json:"Failing" gossip:"#"`
	Measures Measures `json:"Measures"`
	// The fleet's raft timing, if it is the leader; else zero.
	RaftTiming RaftTiming `json:"Pace" gossip:"a"`
	// Log position of its running member; zero: none runs, or unknown.
	Log    LogPosition `json:"Log" gossip:"w"`
	Alarms Alarms      `json:"Alarms" gossip:"z"`
	// The member that its most severe alarm is about; "": unknown.
	AlarmOf string `json:"AlarmOf" gossip:"y"`
	// What it has to say about the size of its database.
	Space SpaceSigns `json:"Space,omitempty" gossip:"qs"`
	// etcd's access control denies its agent all changes.
	ShutOut bool `json:"ShutOut" gossip:"x"`
	// It has a member. Only 0.6.0 reads this: as leader, it turns access control on only if every member has it set.
	EnforcesAccess bool `json:"EnforcesAccess,omitempty" gossip:"ac"`
	// Its member has been without access control for a minute, although the owner has not turned that off.
	AccessOverdue bool `json:"AccessOverdue,omitempty" gossip:"ao"`
	// Its member says that etcd's downgrade is enabled.
	Downgrading bool `json:"Downgrading,omitempty" gossip:"dg"`
	// Its disk has refused a write. State does not show that for as long as its member keeps running.
	Unwritable bool `json:"Unwritable,omitempty" gossip:"dw"`
	// What its full disk lacks.
	Shortage Shortage `json:"Shortage,omitempty" gossip:"df"`
	// Its etcd exited because its data differs from the other members'.
	Differs bool   `json:"Differs" gossip:"j"`
	Missed  Missed `json:"Missed" gossip:"g"`
	// `heal.replace_after` in its profile; below 0: never, 0: unknown.
	ReplaceAfter time.Duration `json:"ReplaceAfter" gossip:"3,s"`
	// `etcd.heartbeat` in its profile; 0: auto.
	Heartbeat time.Duration `json:"Heartbeat" gossip:"4,ms"`
	// Revision of its newest verified snapshot; 0: none.
	Snapshot int64 `json:"Snapshot" gossip:"6"`
	// Revision of the snapshot file beside its profile (recovery_restore_file.go).
	Restore int64 `json:"Restore" gossip:"rf"`
	// The kernel has lately killed its etcd for lack of memory.
	OutOfMemory bool `json:"OutOfMemory" gossip:"mo"`
	// Its etcd has not served since such a kill.
	Starved bool `json:"Starved,omitempty" gossip:"mk"`
	// The memory for its agent and etcd; 0: unknown.
	MemoryMiB int64 `json:"MemoryMiB,omitempty" gossip:"mb"`
	// The memory of the largest standby that cannot hold its member's data, and so gets no seat; 0: none.
	TooSmallMiB int64 `json:"TooSmallMiB,omitempty" gossip:"ms"`
	// Its member's Strain.
	Load   LoadSigns `json:"Load,omitempty" gossip:"ml"`
	FanOut int64     `json:"FanOut,omitempty" gossip:"mf"`
	// How far its member has come, while that lags.
	CatchUp CatchUp `json:"CatchUp,omitzero" gossip:"dc"`
	// What it has measured of its own link.
	Link Link `json:"Link,omitempty" gossip:"lk"`
	// The ends of the member IDs of the voters that its member does not reach, separated by spaces.
	Unreached string `json:"Unreached,omitempty" gossip:"ur"`
	// Digests of its settings and of the fleet's rollouts, and its step in one; "": unknown.
	Rollout string `json:"Rollout,omitempty" gossip:"ro"`
	// The Tag and State of each of its Checks, in a row. A URL that is missing is unknown.
	Checks string `json:"Checks,omitempty" gossip:"ck"`
	// The worst of the warnings that only it can detect.
	Worst SharedWarning `json:"Worst,omitzero"`
	// How far it has come in a rotation of the fleet's secret. The zero value means unknown. Epoch.Finish is never sent,
	// because a board finishes a rotation when it sees that another board is ahead of it.
	Epoch Epoch `json:"Epoch"`
	// Its etcd must restart to trust the CAs of Epoch.
	Unsettled bool `json:"Unsettled" gossip:"1"`
	// For display only. It stays out of dumps, which owners publish.
	Nameplate Nameplate `json:"-"`

	Address string `json:"Address"`
	// The port at which gossip sees it; 0: unknown.
	GossipPort int  `json:"GossipPort"`
	Alive      bool `json:"Alive"`
	// When Alive last changed.
	Since time.Time `json:"Since"`
	// Two living boards show this ID, in different lives.
	Doubled bool `json:"Doubled"`
	// It has left the fleet on request. For reports only: no safety rule may rest on it.
	Left bool `json:"Left,omitempty"`
}

// Nameplate tells a person which machine a board is. "" is unknown.
type Nameplate struct {
	Model  string `gossip:"hm"`
	Number string `gossip:"hn"` // a MAC address or a serial number
}

// Missed is the voter that the leader has missed longest, and for how many whole minutes. The next leader continues the
// count.
type Missed struct {
	Member  string `json:"Member" gossip:"m"` // hex
	Minutes int    `json:"Minutes" gossip:"n"`
	Silent  bool   `json:"Silent" gossip:"s"` // its board is on, but raft does not hear the member
}

// Own holds a board's current facts about itself. A State may be older, because the metadata is first published before
// the first decision.
type Own struct {
	Self     Self // ID is the board ID used in gossip
	Seq      uint64
	Version  string
	Etcd     int // minor version of its etcd
	Want     Want
	Disk     Disk
	Fits     Match // whether the identity on disk was created on this machine
	Measures Measures
	Kept     RaftTiming  // the raft timing stored on disk
	Log      LogPosition // log position of its running member; zero: none runs
	Plan     string      // digest of its founding plan; "": none
	Was      string      // a former board ID of this machine; "": none
	Snapshot int64       // revision of its newest verified snapshot of the cluster; 0: none
	Secret   Secrets
	Restore  RestoreFile
	Rollout  string
	Abrupt   bool // the agent before this one did not stop cleanly
	Crashing bool // the agent keeps crashing

	Nameplate Nameplate
}

// Metadata returns the metadata that this board publishes in gossip, as other boards will see it in Peers.
func Metadata(s State, o Own) Peer {
	p := Peer{Format: metadataFormat, Answers: true, Seq: o.Seq, Version: o.Version, Etcd: o.Etcd,
		ID: o.Self.ID, Life: o.Self.Life, Name: o.Self.Name, Address: o.Self.Address, PeerURL: o.Self.PeerURL,
		ClientURL: o.Self.ClientURL,
		Role:      Role(s), State: s.Row, Plan: o.Plan, Was: o.Was, Nameplate: o.Nameplate,
		Boards: o.Want.Boards, Voters: o.Want.Voters, ReplaceAfter: o.Want.ReplaceAfter, Heartbeat: o.Want.Heartbeat,
		GossipPort: o.Want.GossipPort, Vote: o.Want.Vote, Preferences: o.Want.Preferences, Zone: o.Want.Zone,
		JoinOnly: !Founds(o.Want, o.Disk), Restarts: !PendingRestart(s).Since.IsZero(), Mislists: Mislisted(s),
		Measures: Measures{Sync: o.Measures.Sync}, Failing: o.Disk.Errors > 0,
		Epoch: o.Secret.Epoch, Unsettled: !o.Secret.settled(), Rollout: o.Rollout, MemoryMiB: o.Self.Memory >> 20}
	p.Epoch.Finish = false // see Peer.Epoch
	if s.Unready.Declines {
		p.Vote = VoteNever
	}
	if p.ReplaceAfter == 0 {
		p.ReplaceAfter = -1 // never
	}
	if o.Fits == MatchOther || o.Fits == MatchLikely {
		// The data on a copied card belongs to another board.
		return p
	}
	if o.Want.Boards > LargeFleet {
		p.State = largeFleetRow(p)
	}
	p.Twin, p.Missed, p.Seat, p.Measures, p.Snapshot = IsTwin(s), LongestMissing(s), Offer(s), o.Measures, o.Snapshot
	if s.Shadow != "" {
		p.Changes, p.Original = s.Disk.Changes, showsOriginal(s)
	}
	p.Cluster, p.Data = o.Disk.Cluster, o.Disk.State == DiskMember || o.Disk.State == DiskDamaged || o.Disk.BadSector
	if !p.Data {
		// Only round trips between members affect the raft timing, and every change of the metadata wakes all boards.
		p.Measures.Trip = 0
	}
	if p.Data || o.Want.Boards <= LargeFleet { // in a large fleet, news from all boards at once costs too much
		p.Abrupt, p.Suspects = o.Abrupt && !lasts(s.Here, s.Now, churnWindow), suspects(s)
	}
	p.Worst = s.Sharing.Shown
	if o.Crashing {
		p.Worst = crashWarning() // at once, because this run may not last until it would be shared
	}
	if !p.Data && o.Want.Boards > LargeFleet {
		p.Worst = p.Worst.ofLargeFleetStandby()
	}
	if o.Plan == "" {
		p.Restore = o.Restore.shown()
	}
	p.Healthy, p.Alarms, p.AlarmOf, p.ShutOut = Healthy(s), s.Etcd.Alarms, s.Etcd.AlarmOf, s.Etcd.ShutOut
	p.AccessOverdue = accessOverdue(s)
	p.Drains = p.Restarts && strings.HasPrefix(s.Etcd.PeerURL, "https://")
	p.Space, p.PowersOff = spaceSigns(s), s.Restart.PowersOff
	p.Downgrading, p.Shortage, p.Unwritable = s.Etcd.Downgrading, s.Disk.Shortage, !s.Disk.writable()
	p.Differs = s.Etcd.Fault == FaultDiverged || s.Etcd.Fault == FaultConflict
	p.OutOfMemory, p.Starved = ranOutOfMemory(s), s.Starvation.Lasts
	p.Load, p.FanOut, p.TooSmallMiB = s.Strain.Signs, s.Strain.FanOut, largestTooSmall(s)
	p.Link, p.Unreached, p.Checks = s.Link, unreachedVoters(s), encodeChecks(s.Checks)
	if s.Cluster.ID == o.Disk.Cluster {
		p.Keys = s.Cluster.Keys // another cluster's keys say nothing about this one
	}
	// Publish only a running member's position. A stopped log may end in uncommitted entries, and peers would mistake
	// their truncation for a rollback.
	p.Log, p.CatchUp = o.Log, s.Etcd.CatchUp
	if next := Unkept(s); next == 0 || next == o.Kept {
		// Peers follow the published timing, so it must be on disk first.
		p.RaftTiming = SteeredRaftTiming(s)
	}
	if o.Disk.Signature == MatchSame && o.Disk.State == DiskMember {
		p.Member = o.Disk.Member
		p.EnforcesAccess = true
	}
	return p
}
