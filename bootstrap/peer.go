package bootstrap

import "time"

// Peer is a board of the fleet: what its badge in gossip says, and below that where and how gossip sees it.
//
// The tags are the keys of the badge, short because there is room for 512 bytes; badge_keys.go reads them. A new key
// must differ from all others by more than its case: earlier versions take it for the other one (package
// encoding/json).
type Peer struct {
	ID           string `badge:"b"` // 16 hex digits
	Life         string `badge:"l"` // random ID born with the data directory, 16 hex digits
	Name         string `badge:"n"` // host name as the board has it; not unique
	Seq          uint64 `badge:"q"` // of two badges of one board the higher is the present one
	Answers      bool   `badge:"5"` // its version answers when gossip asks whether it lives
	Version      string `badge:"v"`
	Format       int    `badge:"$"` // of the badge itself; 0 means 1
	Etcd         int    `badge:"^"` // the 7 of its etcd 3.7; 0: not known, as with older agents
	Twin         bool   `badge:"2"` // it has lately seen its own ID alive elsewhere
	Changes      int    `badge:"%"` // as in Origin; shown only while it sees its own ID alive elsewhere
	Original     bool   `badge:"~"` // it has found that the other board with its ID is a copy
	Was          string `badge:"7"` // an ID that this very machine had before; "" none
	Role         string `badge:"r"`
	State        Row    `badge:"s"` // of its last decision
	Data         bool   `badge:"d"` // it holds a member's data
	Cluster      string `badge:"c"` // cluster ID of that data, hex
	Member       string `badge:"m"` // member ID of that data, hex; "" none, or not the board's own
	Plan         string `badge:"p"` // digest of the founding plan it knows; "" none
	PeerURL      string `badge:"u"`
	ClientURL    string `badge:"k"`
	Healthy      bool   `badge:"h"` // its etcd answers and has a leader
	Seat         Seat   `badge:"t"` // what it last gave as steward; Board is not told, the life is that board's alone
	Keys         Keys   `badge:"e"` // whether a key was ever written to its cluster
	Boards       int    `badge:"B"` // founding terms of its profile
	Voters       int    `badge:"V"` // the same
	JoinOnly     bool   `badge:"N"` // it promises nothing: its profile says so, or its disk is not fit for it
	Mislists     string `badge:"o"` // the member that its own etcd lists elsewhere than that one's badge says
	Restarts     bool   `badge:"R"` // it was asked to restart and has not yet
	Vote         Vote   `badge:"9"` // what its profile says of a seat for it
	Preferences  string `badge:"!"` // as in Want
	Failing      bool   `badge:"#"` // the file system on its disk has errors
	Measures     Measures
	Pace         Pace          `badge:"a"` // the fleet's, if it is the steward; zero else
	Log          Mark          `badge:"w"` // of its running member; zero: none runs, or not known
	Alarms       Alarms        `badge:"z"`
	AlarmOf      string        `badge:"y"` // the member for which its etcd raises the graver one; "" not known
	ShutOut      bool          `badge:"x"` // its etcd's access control lets its agent change nothing
	Differs      bool          `badge:"j"` // its etcd ended because its data is not what the others hold
	Missed       Missed        `badge:"g"`
	ReplaceAfter time.Duration `badge:"3,s"`  // of its profile; below 0: never, 0: not known
	Heartbeat    time.Duration `badge:"4,ms"` // of its profile, if that names it; 0: auto
	Snapshot     int64         `badge:"6"`    // revision of the newest verified snapshot that it keeps; 0: none
	Restore      int64         `badge:"rf"`   // revision of the snapshot beside its profile: see restore_file.go
	Epoch        Epoch         // that it is in, without Finish; zero: its version cannot change the secret
	Unsettled    bool          `badge:"1"` // its etcd has to restart for that

	Address    string
	GossipPort int // at which it is seen; 0: not known
	Alive      bool
	Since      time.Time // of the last change of Alive
	Doubled    bool      // two living boards show this ID, in different lives
}

// FirstRelease reports whether the board is known to run the first release of Muster. That one answers no questions of
// other boards, keeps no snapshots and knows nothing of revoked certificates.
func (p Peer) FirstRelease() bool { return !p.Answers && p.Version != "" }

// Missed is the voter that a steward has missed for the longest, and for how many whole minutes: whoever leads next
// goes on from there.
type Missed struct {
	Member  string `badge:"m"` // hex
	Minutes int    `badge:"n"`
	Silent  bool   `badge:"s"` // its board is on, and raft does not hear of it
}
