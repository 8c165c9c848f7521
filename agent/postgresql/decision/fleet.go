package decision

import (
	"encoding/json"
	"net/netip"
	"slices"
)

// Fleet is what an agent tells its board's PostgreSQL service.
type Fleet struct {
	Self     string  `json:"self"`   // this board's ID
	Left     bool    `json:"left"`   // this board has left the fleet
	Boards   []Board `json:"boards"` // those that have not left, and this one
	Expected int     `json:"expected"`
	// Informed is true once the agent has run for long enough to have the reports of all online boards.
	Informed bool `json:"informed"`
	// Expulsions names the expulsions so far. Rotating is true while a board may still accept an earlier secret.
	Expulsions []string `json:"expulsions"`
	Rotating   bool     `json:"rotating"`
	// Origin identifies the fleet in its dumps, as a control.Origin.
	Origin json.RawMessage `json:"origin,omitempty"`
}

// Board is one board of the fleet.
type Board struct {
	ID      string `json:"id"`
	Name    string `json:"name"`
	Address string `json:"address"`
	Online  bool   `json:"online"`
	// Report is nil if the board has no PostgreSQL, runs a version that sends none, or has not been heard yet. An
	// offline board has its last one.
	Report *Report `json:"report"`
}

// Host returns where the board's PostgreSQL and Patroni are reached. They listen on IPv4 only.
func (b Board) Host() string {
	if address, err := netip.ParseAddr(b.Address); err == nil && address.Is4() {
		return b.Address
	}
	return b.Name + ".local"
}

// current returns the report of an online board, or the zero report.
func (b Board) current() Report {
	if !b.Online || b.Report == nil {
		return Report{}
	}
	return *b.Report
}

// HasReports reports whether any board is known to have PostgreSQL.
func (f Fleet) HasReports() bool {
	return slices.ContainsFunc(f.Boards, func(b Board) bool { return b.Report != nil })
}

// HasRows reports whether the daily dump of any online board has found rows.
func (f Fleet) HasRows() bool {
	return slices.ContainsFunc(f.Boards, func(b Board) bool { return b.current().HasRows })
}

func (f Fleet) self() Board {
	b, _ := f.find(func(b Board) bool { return b.ID == f.Self })
	return b
}

func (f Fleet) others() []Board {
	return slices.DeleteFunc(slices.Clone(f.Boards), func(b Board) bool { return b.ID == f.Self })
}

// primariesBeside returns the other boards that say that they hold the primary's lock. After a recovery, the former voters
// may have started the old etcd cluster again, which has a lock of its own.
func (f Fleet) primariesBeside(id string) []Board {
	return slices.DeleteFunc(slices.Clone(f.Boards), func(b Board) bool { return b.ID == id || b.current().State != Primary })
}

func (f Fleet) find(matches func(Board) bool) (Board, bool) {
	if i := slices.IndexFunc(f.Boards, matches); i >= 0 {
		return f.Boards[i], true
	}
	return Board{}, false
}

// boardOf returns the board of a Patroni member. A member keeps its name when its board is renamed, and has the board's
// name otherwise. An online board comes first, because it may have replaced an offline one of the same name.
func (f Fleet) boardOf(member string) (Board, bool) {
	runsIt := func(b Board) bool {
		if b.Report != nil && b.Report.Member != "" {
			return containsMember([]string{b.Report.Member}, member)
		}
		return b.Name == member
	}
	if b, found := f.find(func(b Board) bool { return b.Online && runsIt(b) }); found {
		return b, true
	}
	return f.find(runsIt)
}

// State says what a board's PostgreSQL is doing.
type State string

// The states. The agent reports the first two, because the service does not run then.
const (
	Installing State = "installing"
	Silent     State = "silent" // the setup has finished, but the service does not answer
	Primary    State = "primary"
	Streaming  State = "streaming"
	Copying    State = "copying"
	Idle       State = "idle" // any other case; Report.Trouble has the reason
	Stopped    State = "stopped"
)

// Report is what a board tells the others about its PostgreSQL.
type Report struct {
	State  State  `json:"state"`
	Member string `json:"member,omitempty"` // its name in Patroni, which stays when the board is renamed
	// Database is the system identifier of the database on its disk. Empty is true if it has none that could start.
	Database string `json:"database,omitempty"`
	Empty    bool   `json:"empty,omitempty"`
	// Position is how far that database has got. It is set only while there is no primary.
	Position Position `json:"position,omitzero"`
	// Time is about when the last commit before Position was made, in the board's own words.
	Time string `json:"time,omitempty"`
	// Checkpoint is true if the database is not running. Position is then its last checkpoint, and it may have more WAL.
	Checkpoint bool `json:"checkpoint,omitempty"`
	// Trouble says why a replica does not stream, or why a primary does not take writes.
	Trouble string `json:"trouble,omitempty"`
	// Needs is set if the board cannot end that trouble by itself.
	Needs Need  `json:"needs,omitempty"`
	Space Level `json:"space,omitempty"`
	// Dump describes an overdue dump.
	Dump string `json:"dump,omitempty"`
	// HasRows is true if the last daily dump has found rows or has failed, so that the fleet needs dumps.
	HasRows bool `json:"has_rows,omitempty"`

	// Only a primary sets the remaining fields. It lists its replicas by their member names.
	Writable    bool     `json:"writable,omitempty"`
	Refusing    bool     `json:"refusing,omitempty"` // it refuses ordinary writes, because a disk is nearly full
	Streaming   []string `json:"streaming,omitempty"`
	Synchronous []string `json:"synchronous,omitempty"`
	// Load is set while the database is read-only, because a dump has been loaded only in part.
	Load Load `json:"load,omitempty"`
	// OtherPassword is true if the role postgres does not have the password in the service file.
	OtherPassword bool `json:"other_password,omitempty"`
	// Asynchronous is true if the owner has turned synchronous commits off.
	Asynchronous bool `json:"asynchronous,omitempty"`
}

// Need is help that only the owner can give.
type Need string

// The needs.
const (
	NeedsRoom    Need = "room"    // for a second copy of the database
	NeedsNewCard Need = "card"    // the board has to be set up again
	NeedsPatroni Need = "patroni" // Patroni's unit is stopped
)

// Position is the end of a database's write-ahead log (WAL).
type Position struct {
	Timeline uint32 `json:"timeline"`
	End      uint64 `json:"end"`
}
