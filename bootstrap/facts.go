package bootstrap

import "time"

// Recall is what another board remembers of the members that this one started.
type Recall struct {
	Board   string   `json:"Board"`
	Bearers []Bearer `json:"Owners"` // as versions before call them
	Saw     []string `json:"Saw"`    // those that its present agent has seen run itself
	Others  int      `json:"Others"` // how many members it knows that other boards started
	// History is where that board's own log stands; nil: its version does not tell.
	History *History  `json:"History,omitempty"`
	At      time.Time `json:"At,omitzero"` // when the answer arrived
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

// Order is what the owner asked for, once. The zero value means no order.
type Order string

// OrderLeave gives up this board's seat in order. OrderYield gives up the data
// of a board that holds, which is set aside: the owner has decided.
const (
	OrderLeave Order = "leave"
	OrderYield Order = "yield"
	// OrderClaim is the opposite of OrderYield: the data belongs to this board, though
	// its hardware is not what the data was made on.
	OrderClaim Order = "claim"
	// OrderRecover makes a new cluster from the data of this board: see RecoverRefusal.
	OrderRecover Order = "recover"
	// OrderRestart is kept as a RestartWish; OrderJoin ends the state of having left.
	OrderRestart Order = "restart"
	OrderJoin    Order = "join"
	// OrderRotate draws another secret for the whole fleet. OrderRotateFinish gives up the former one, OrderRotateStop
	// the next. All three are carried out at once.
	OrderRotate       Order = "rotate"
	OrderRotateFinish Order = "rotate/finish"
	OrderRotateStop   Order = "rotate/stop"
	// OrderExpel is OrderRotate without the boards that lose their place in the fleet.
	OrderExpel Order = "expel"
)

// Pacing is what a board knows of the fleet's pace by itself.
type Pacing struct {
	Fixed bool     `json:"Fixed"` // the profile names the values
	Own   Measures `json:"Own"`
	Kept  Pace     `json:"Kept"` // what this board last went by
	Runs  Pace     `json:"Runs"` // that of its running etcd; zero where none runs
}

// Loss is what gets lost on the way to a port.
type Loss int

// The losses. LossLarge lets connections come about, and holds back what fills a packet, as a wrong MTU does.
const (
	LossAll Loss = iota
	LossUDP
	LossLarge
)

// Port is a port of another board, and what is lost on the way there if anything is.
type Port struct {
	Board  string
	Number int
	Loss   Loss
}

// RestartWish is the wish that the agent of this board ends in order and is
// restarted. The zero value means that nobody asked.
type RestartWish struct {
	Since time.Time `json:"Since"`
	Why   string    `json:"Why"`  // what asked for it, as part of a sentence
	Down  bool      `json:"Down"` // the board goes down within seconds, whatever comes
	Etcd  bool      `json:"Etcd"` // the etcd child alone; it can wait for ever
}

// Turn is the lock under which one voter at a time goes down: a lease in etcd
// that only one board can have been granted.
type Turn struct {
	Until   time.Time `json:"Until"`   // it may have expired by then; zero: this board does not have it
	Unknown bool      `json:"Unknown"` // whether it does is not known: an agent before this one may have taken it
	Denied  time.Time `json:"Denied"`  // when this board last asked in vain
	Why     string    `json:"Why"`     // why it did, if not because another board has it
}

// Warning is something that the owner should know of this board, its fleet or its cluster, whatever the board does
// next.
type Warning struct {
	Name string `json:"Name"` // its kind, for logs and programs: "alarm/space"
	What string `json:"What"` // what is wrong, in a few words that go on after "but": "the cluster refuses all writes"
	// Text tells what is wrong, why, and what helps. It is logged whenever it changes, so it tells no running times.
	Text string `json:"Text"`
}

// Bearer says which board, in which of its lives, started a member, and the furthest that
// its log was shown to be.
type Bearer struct {
	Member  string `json:"Member"`
	Board   string `json:"Board"`
	Life    string `json:"Life"`
	Log     Mark   `json:"Log,omitzero"`
	Removed bool   `json:"Removed,omitempty"` // the quorum does not list the member any more
}

// Seat is a place as a learner that the steward gave to one board in one life.
// The steward shows member and life on its badge; nobody else may start it.
type Seat struct {
	Member string `json:"Member" badge:"m"` // hex
	Board  string `json:"Board"`
	Life   string `json:"Life" badge:"l"`
}

// Vote is what a board's own profile says of a seat for it.
type Vote int

// The values of Vote, the most wanted last.
const (
	VoteAny    Vote = iota // nothing; or it is not known
	VoteNever              // never_vote names it
	VoteRather             // voters_prefer names it
)
