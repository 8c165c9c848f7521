package decision

import "time"

// Facts are what the service has just observed. A nil pointer means that the source did not answer.
type Facts struct {
	Now   time.Time
	Fleet *Fleet
	Keys  *Keys

	Config    Config
	SetupDone bool      // the database has once run on this board, and was then synced to its disk
	Left      bool      // the board has left the fleet
	Departing bool      // a reboot or a leave is waiting for PostgreSQL to stop
	LockedOut string    // the expulsions after which this board has ended the old sessions
	Fresh     Passwords // random ones, in case the plan needs new passwords

	Data Directory // the one that Patroni runs
	// Old is the database that is kept from the start of a new copy until that copy runs.
	Old  Directory
	Kept []string // the directories of other databases, which only the owner deletes
	// Diverged is the directory of a replaced database that may have commits of an abandoned timeline, or "".
	Diverged string
	Disk     Disk

	Patroni Processes
	Server  *Server
	// WriteError is why the last test write on this primary has failed, or "" if it has succeeded.
	WriteError string
	LastError  string // from the log of Patroni and PostgreSQL; read only while something is wrong

	// These are gathered only if the last plan has asked for them.
	Lineage   *Lineage
	Source    *Source
	Positions map[string]Position // by board ID, for those whose Patroni runs a replica
}

// Config is the part of Patroni's configuration that differs between boards, or changes over time.
type Config struct {
	Member    string
	Host      string
	Version   string // PostgreSQL's major version
	Passwords Passwords
	TLS       bool
	// Verifies is true if this board requires channel binding when it connects to the primary.
	Verifies bool
}

// Directory describes a data directory.
type Directory struct {
	Path   string
	Exists bool // and is not empty
	// Identifier is the database's system identifier, or "" if it cannot be read.
	Identifier string
	Position   Position
	History    History
	Time       string // of its last checkpoint
	// Partial is true if it lacks pg_control, or if pg_basebackup has not finished it.
	Partial bool
	// Unstarted is true for a copy on which PostgreSQL has not started yet.
	Unstarted bool
	Immovable bool // it is a mount point, or contains a link
}

// Processes describes what runs in Patroni's unit.
type Processes struct {
	Waiting    bool // systemd has started the unit, which waits for the service's permission
	Patroni    bool
	PostgreSQL bool
	Tool       bool // initdb, pg_basebackup, pg_rewind or a crash recovery
	Fetching   bool // that tool reads from the primary
	// FetchesFrom is the host in that tool's arguments, or "".
	FetchesFrom string
	// Recovering is the name of the WAL segment in the title of PostgreSQL's startup process, or "".
	Recovering string
}

// quiet reports whether nothing can be using the data directory, and nothing will until the service allows it.
func (p Processes) quiet() bool { return p.Waiting && !p.Patroni && !p.PostgreSQL && !p.Tool }

// Server is what this board's PostgreSQL says about itself.
type Server struct {
	Identifier string    `json:"identifier"`
	Replica    bool      `json:"replica"`
	Streaming  bool      `json:"streaming"`
	Position   Position  `json:"position"`
	Replayed   uint64    `json:"replayed"` // may be before Position
	Time       string    `json:"time"`     // of the last commit that it has replayed, or ""
	Replicas   []Replica `json:"replicas"`
	// AwaitsReplica is true if commits wait for a replica that is not connected.
	AwaitsReplica bool `json:"awaits_replica"`
	InvalidSlots  bool `json:"invalid_slots"`
	// Refusing is true if the service has made transactions read-only by default.
	Refusing bool `json:"refusing"`
	// Loading is true from the start of a dump's load until one has finished, and Loader while one runs on this server.
	Loading bool `json:"loading"`
	Loader  bool `json:"loader"`
	// ReplicatorCurrent is true if the role replicator has the password in Config.
	ReplicatorCurrent bool `json:"-"`
	// OtherPassword is true if the role postgres does not have the password in Config.
	OtherPassword bool `json:"-"`
}

// Replica is one that streams from this board.
type Replica struct {
	Member      string `json:"member"`
	Synchronous bool   `json:"synchronous"`
}

// Lineage says which database the primary runs, and through which promotions that has gone. It is known whenever this
// board could stream, even if the primary refuses all other connections.
type Lineage struct {
	Identifier string
	History    History
}

// Source is what the primary has told this board, after proving that it knows the passwords.
type Source struct {
	Identifier string `json:"identifier"`
	Size       int64  `json:"size"` // of all databases, in bytes
	Writable   bool   `json:"writable"`
	Refusing   bool   `json:"refusing"` // it is not writable only because a disk is nearly full
}

func (f Facts) isPrimary() bool {
	return f.Server != nil && !f.Server.Replica && f.Keys != nil && f.Keys.Leader() == f.Config.Member
}

func (f Facts) streams() bool { return f.Server != nil && f.Server.Replica && f.Server.Streaming }

// hasOtherLeader reports whether another board is known to hold the primary's lock.
func (f Facts) hasOtherLeader() bool {
	return f.Keys != nil && f.Keys.Leader() != "" && f.Keys.Leader() != f.Config.Member
}
