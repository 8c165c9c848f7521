package bootstrap

import (
	"time"

	"muster/bootstrap/founding"
)

// Observation is everything one board knows at one instant. It holds facts;
// judgements are functions. Zero values mean unknown, and unknown is never the
// same as absent: nothing that changes the world rests on it.
type Observation struct {
	Now        time.Time      `json:"Now"`
	Want       Want           `json:"Want"`
	Self       Self           `json:"Self"`
	Disk       Disk           `json:"Disk"`
	Plan       *founding.Plan `json:"Plan"` // the chosen plan, once it is known here
	Founding   Founding       `json:"Founding"`
	Peers      []Peer         `json:"Peers"`      // all other boards of the fleet that were ever seen, by ID
	Bearers    []Bearer       `json:"Owners"`     // who started which member, as far as this board has ever learned
	Seat       Seat           `json:"Seat"`       // the last seat that this board gave as steward
	Shadow     string         `json:"Shadow"`     // an address at which another living board shows this board's ID; "" none
	ShadowSays Peer           `json:"ShadowSays"` // the badge of that board; zero if it cannot be read
	Backlog    bool           `json:"Backlog"`    // gossip shows many boards that have not answered yet: they may be on, and are not in Peers
	Strangers  []Stranger     `json:"Strangers"`
	Beacons    []Beacon       `json:"Beacons"`   // boards that answered a multicast question lately, this one at its address left out
	Contested  []Beacon       `json:"Contested"` // boards that gossip shows at an address where another one answers, and those others
	Failed     string         `json:"Failed"`    // what the last effect failed of; "" if it worked
	Etcd       Etcd           `json:"Etcd"`
	Cluster    Cluster        `json:"Cluster"`
	Other      Cluster        `json:"Other"` // the same of Founding.Rival's cluster, read where this board's own is deserted
	Order      Order          `json:"Order"`
	Succession
	// RestoreFile is the snapshot beside the profile.
	RestoreFile RestoreFile `json:"RestoreFile,omitzero"`

	Restart  RestartWish `json:"Restart"`
	Turn     Turn        `json:"Turn"`
	Pacing   Pacing      `json:"Pacing"`
	Secret   Secrets     `json:"Secret"`
	Recalled []Recall    `json:"Recalled"` // what living boards said, to this agent, that they remember of this one, by ID
	Ledger   Ledger      `json:"Ledger"`
	Refused  string      `json:"Refused"` // what etcd refuses of the last change through the quorum, in its words; "" if it does not
	Blocked  []Port      `json:"Blocked"` // ports of others that did not answer when this board last tried them
	Local    []Warning   `json:"Local"`   // what the agent finds wrong on this machine
}

// Succession is what goes with OrderRecover.
type Succession struct {
	Gone []string `json:"gone"` // boards that the owner declared to be gone for good, by name or ID
	From string   `json:"from"` // the snapshot of this board that the new cluster is made from; "" its data
	// Survivors is the last entry in the log of every living board that has data and told it, by board ID.
	Survivors map[string]Mark `json:"survivors"`
	Chosen    bool            `json:"chosen"` // the owner wants the data of this board, whatever others have
	// With From, for a cluster that works: whether it has taken writes, and whether the owner gives those up.
	Written Keys `json:"written,omitempty"`
	Replace bool `json:"replace,omitempty"`
}

// Want is what the profile asks for. The zero value is a board without a
// profile.
type Want struct {
	Cluster      string        `json:"Cluster"`
	Boards       int           `json:"Boards"`       // boards the fleet may hold at founding, 1 to 200
	Voters       int           `json:"Voters"`       // 1, 3, 5 or 7
	JoinOnly     bool          `json:"JoinOnly"`     // founding: never
	Vote         Vote          `json:"Vote"`         // what it says of a seat for this board
	Preferences  string        `json:"Preferences"`  // a digest of its lists of boards that should vote, or never; "" both are empty
	AcceptsLoss  bool          `json:"AcceptsLoss"`  // accept_data_loss: the board may work with its state in memory
	ReplaceAfter time.Duration `json:"ReplaceAfter"` // a voter unseen that long is due to lose its seat; 0: never
	Heartbeat    time.Duration `json:"Heartbeat"`    // of etcd, if the profile names it; 0: auto
	GossipPort   int           `json:"GossipPort"`
	// RecoverProven is `heal.recover: proven`: the boards recover by themselves once the quorum is lost for good.
	RecoverProven bool `json:"RecoverProven,omitempty"`
	// WitnessRequired is `heal.witness: required`: a disk that may be old never starts without witnesses.
	WitnessRequired bool   `json:"WitnessRequired"`
	Problem         string `json:"Problem"` // why a profile that is there cannot be used; "" when it can
}

func (w Want) terms() founding.Terms {
	return founding.Terms{Cluster: w.Cluster, Generation: 1, Boards: w.Boards, Voters: w.Voters}
}

// Self is this board. Patience is random, below proposeAgain, and drawn again for
// each attempt to found: two proposers that outbid each other once shall not do
// so for ever.
type Self struct {
	ID        string        `json:"ID"`
	Life      string        `json:"Life"`
	Name      string        `json:"Name"`
	Address   string        `json:"Address"`   // "" while the board has none
	PeerURL   string        `json:"PeerURL"`   // where its etcd would listen now; "" without an address
	ClientURL string        `json:"ClientURL"` // the same for clients
	Patience  time.Duration `json:"Patience"`
	Trouble   string        `json:"Trouble"` // why this board cannot gossip; "" when it can
	Lacks     string        `json:"Lacks"`   // why no network interface has an address to advertise, or not Address; "" when one has
	Remedy    string        `json:"Remedy"`  // what helps against Lacks
	Damage    string        `json:"Damage"`  // why the file that says who this board is cannot be believed; "" when it can
	Newer     string        `json:"Newer"`   // which stored file only a newer version may use; "" none
	Etcd      int           `json:"Etcd"`    // the minor version of its etcd; 0: not known
	Was       []string      `json:"Was"`     // the IDs that this very machine had before
}

// DiskState says what a look at the data directory found.
type DiskState int

// The states of a data directory. DiskUnborn has files but no write-ahead log:
// nothing in it ever was a member (etcd v3.7.3 makes member/snap before it
// validates the cluster).
const (
	DiskUnknown DiskState = iota
	DiskEmpty
	DiskUnborn
	DiskMember
	DiskDamaged
)

// Match compares two identities.
type Match int

// The outcomes of a comparison. MatchUnknown has nothing to compare. MatchLikely is of
// hardware alone: nothing that no copy could have speaks for it or against it, and Fold
// decides as soon as there was time to look for another board with the same ID.
const (
	MatchUnknown Match = iota
	MatchSame
	MatchOther
	MatchLikely
)

// Past is what a board writes down of what it did to its data in this life: no look at the data tells it.
type Past struct {
	// Born reports whether a member of this life was started: from then on an empty directory is a loss, not a
	// beginning.
	Born bool `json:"born"`
	// Readdressed reports whether addresses in the stopped database were, or are to be, rewritten, and the quorum has
	// not confirmed this board's own since.
	Readdressed bool `json:"readdressed,omitempty"`
	// Doubted reports whether members were said to hold different data in this life: see Differs.
	Doubted bool `json:"doubted,omitempty"`
	// Intent is what was begun.
	Intent Intent `json:"intent,omitzero"`
	Origin
}

// Disk is what this board's own state directory says, read without starting
// etcd.
type Disk struct {
	State     DiskState `json:"State"`
	Unlogged  bool      `json:"Unlogged"` // damaged: no log and no readable database, as after a first start that was cut off
	Why       string    `json:"Why"`      // what is damaged or could not be read
	Cluster   string    `json:"Cluster"`  // cluster ID in the log, hex
	Member    string    `json:"Member"`   // member ID in the log, hex
	Etcd      string    `json:"Etcd"`     // the version that the cluster had when the data was written, as "3.7.0"; "" not known
	PeerURL   string    `json:"PeerURL"`  // where the member is listed, by its own database
	Members   []Member  `json:"Members"`  // the member list in the database; the log may hold later changes
	Hardware  Match     `json:"Hardware"` // the kept fingerprints against this machine
	Signature Match     `json:"Owner"`    // the board and life the data was made by, against this board's
	Log       Mark      `json:"Log"`      // the end of the log; while the child runs, what it told last
	History   History   `json:"History"`  // where the log stands among the eras of its cluster
	// Watched says that this agent has drawn the board's present life, or has run its
	// member: the disk cannot be older than what was told of it.
	Watched bool `json:"Watched"`
	Past
	// Memory is what keeps the state directory in memory, as "tmpfs at /var/lib"; "" if a
	// disk holds it, or nobody can tell.
	Memory string `json:"Memory"`
	// Fixed says which directory of the state directory cannot be renamed within it, and
	// why, as "/var/lib/muster/etcd is a mount point"; "" if none is known.
	Fixed string `json:"Fixed"`
	// Errors is how many errors the kernel found in its file system since that was made or last repaired; 0 also if
	// nobody counts them.
	Errors int `json:"Errors"`
}

// Intent is what was begun and not yet seen to its end when the agent was
// killed. The zero value means that nothing was begun.
type Intent struct {
	Do      string `json:"Do"`
	Plan    string `json:"Plan,omitempty"`    // IntentFound: digest of the plan it rests on
	Member  string `json:"Member,omitempty"`  // IntentJoin: ID of the seat
	From    string `json:"From,omitempty"`    // IntentRecover: a snapshot's name or path; "" the data here
	Cluster string `json:"Cluster,omitempty"` // IntentYield, IntentRecover: the cluster that is given up
	// IntentRecover with From: that cluster gives way even if it works. The owner said so, or it is empty and fenced.
	Displaces bool `json:"Displaces,omitempty"`
}

// What can be begun.
const (
	// IntentFound is on disk from before the first start of etcd from a plan
	// until its log is seen; IntentJoin the same for a start into a seat.
	IntentFound = "found"
	IntentJoin  = "join"
	// IntentSetAside is on disk from before a data directory moves until the
	// board has its new life.
	IntentSetAside = "set-aside"
	// IntentLeave is on disk from the order until the data is set aside,
	// IntentLeft from then on until its owner runs `agent join` again.
	IntentLeave = "leave"
	IntentLeft  = "left"
	// IntentYield says that the quorum of this board's own cluster has
	// confirmed, behind a fence, that no key was ever written.
	IntentYield = "yield"
	// IntentRecover is on disk from the order until another cluster was made from this board's data.
	IntentRecover = "recover"
)

// Founding is how far this board's own proposal is.
type Founding struct {
	Promised  string         `json:"Promised"` // the ballot this board is bound to, printed; "" none
	Own       bool           `json:"Own"`      // that ballot is its own
	Rival     *founding.Plan `json:"Rival"`    // a second chosen plan that some board told of; nil: none
	Proposing bool           `json:"Proposing"`
	Promises  int            `json:"Promises"` // boards that promised in the present ballot
	Accepts   int            `json:"Accepts"`  // boards that accepted in it
	Rejected  string         `json:"Rejected"` // the last refusal, in words
	Forgot    bool           `json:"Forgot"`   // the plan rests on a promise of this board that its record does not have
}

// FoundingOf is what the founding machine of board self tells a decision.
func FoundingOf(m founding.Status, rival *founding.Plan, self string) Founding {
	f := Founding{Rival: rival, Proposing: !m.Ballot.IsZero(), Promises: m.Promises, Accepts: m.Accepts,
		Forgot: m.Forgot}
	if !m.Promised.IsZero() {
		f.Promised, f.Own = m.Promised.String(), m.Promised.Board == self
	}
	if m.LastReject.Reason != "" {
		f.Rejected = m.LastReject.Board + ": " + m.LastReject.Reason
	}
	return f
}

// Stranger is a board nearby that is not of this fleet: its cluster has another
// name, or the same name and another secret.
type Stranger struct {
	Name    string `json:"Name"` // "" where only its packets are seen
	Address string `json:"Address"`
	Cluster string `json:"Cluster"` // the name of its cluster
}

// Beacon is the answer of a board nearby, of any fleet, to a question that all boards get at one time.
type Beacon struct {
	Board   string    `json:"Board"`
	Name    string    `json:"Name"`
	Address string    `json:"Address"`
	Seen    time.Time `json:"Seen"`
}
