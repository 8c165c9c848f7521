package problem

// NoQuorum is the warning of a board without a running member.
var NoQuorum = warning(Kind{ID: "quorum", Grade: Broken, Scope: OfCluster,
	Brief:   "no quorum answers",
	Meaning: "the members that this board sees have no leader; only a board without a running member warns of it",
	Remedy:  "[there] `agent status` there says why, and what helps"})

// Findings of doctor.
var (
	QuorumLost = check(Kind{ID: "lost-quorum", Grade: Broken, Scope: OfCluster,
		Remedy: "[chosen] an election takes seconds; if this lasts, `agent status` on a voter says why"})
	QuorumFirst   = cause("quorum/first", "the commands for this need a quorum, so look again once the cluster has one")
	QuorumStarved = check(Kind{ID: "memory", Grade: Broken})
)

// Boards with data are out of reach. No board can tell one that is off from one that it fails to find, so these
// remedies lose nothing.
var (
	VotersOff = cause("quorum/voters-off", "[power network] switch the other voters on, or check the network "+
		"between the boards; the cluster continues automatically when more than half of them are back")
	VotersMissed = cause("quorum/voters-missed", "[there agent power network] check {THEIR} power, network and "+
		"agent")
	OwnEtcdDown = cause("quorum/own-etcd", "etcd is not ready on this board; if this lasts, `agent explain` says why")
	HoldersOff  = cause("quorum/holders-off", "[power network] switch on the boards that hold the data, or check "+
		"the network between the boards; no board starts a second cluster by itself")
	SeesNobody = cause("quorum/sees-nobody", "[network] this board sees no other one, so check its own "+
		"network first")
	QuorumSilent = cause("quorum/unanswered", "[power network] check that the voters are on, and the network "+
		"between the boards")
	LastVotersKnown = cause("quorum/last-voters", "at the last answer of a quorum, the voters were {BOARDS}")

	VotersHidden = cause("quorum/gossip", "[clue network] multicast shows that {BOARDS} {IS} on, but gossip does "+
		"not get through: let TCP and UDP port {PORT} through every firewall between the boards")
	HeardNobody = cause("quorum/heard-nobody", "[clue network] no other agent has been heard since this one started; if the "+
		"other boards are on, check that TCP and UDP port {PORT} is open between them")
	VotersForeign = cause("quorum/secret", "[clue] boards nearby have this cluster's name and another secret "+
		"({BOARDS}): if they hold the data, give all boards the same profile")
	DiskElsewhere = cause("quorum/disk-elsewhere", "[clue there] the disk of a missing board may be in {BOARDS}: "+
		"`agent status` there says what helps")
	VotersUnfound = cause("quorum/seeds", "[clue chosen] {SEEDS}; if the other boards are on, correct "+
		"`discovery.seeds` in the profile, and run `agent join --profile FILE` with it on each board")
)

// The last resorts for boards that stay out of reach. They lose writes, so they never come first.
var (
	RecoverWithout = cause("quorum/recover", "[last-resort] only if the missing boards are gone for good, `agent "+
		"recover --check` shows how to go on without them")
	FindSnapshot        = cause("quorum/find-snapshot", "[last-resort there] `agent snapshot list` on {BOARD} names the snapshot")
	RecoverFromSnapshot = cause("quorum/snapshot", "[last-resort there] only if the data is lost for good, run "+
		"`agent recover --from {SNAPSHOT}` {PLACE}; writes after that snapshot are lost")
	RecoverFromSnapshotWithout = cause("quorum/snapshot-gone", "[last-resort there] only if the data is lost for "+
		"good, keep {BOARDS} switched off and run `agent recover --from {ARGUMENTS}` {PLACE}; writes after that "+
		"snapshot are lost")
)

// Enough voters are on, and have no leader.
var (
	// The data cannot be shrunk first, because that needs a quorum. The unit forbids swap.
	VotersStarved = cause("quorum/memory", "[repair] etcd must apply its whole log, so give those boards more "+
		"memory for one start: end other programs, raise the service's MemoryMax, or add swap and lift its "+
		"MemorySwapMax; etcd restarts automatically\n[repair] then shrink the data with `agent delete --compact "+
		"PREFIX`. Without more memory, go back to a snapshot as docs/operate/troubleshooting.md describes")
	VotersOnBadDisks = cause("quorum/disks", "[there] `agent status` there says what helps")
	VotersIdle       = cause("quorum/idle", "[there] `agent status` there says why")
	VotersShut       = cause("quorum/port", "[network] let etcd's peer port through every firewall between the "+
		"boards")
	VotersNarrow = cause("quorum/mtu", "set the same MTU on all boards and switches; the warning says how to find "+
		"where it is smaller")
	VotersApart = cause("quorum/apart", "{ON} of {ALL} voters are on, which is enough; if this lasts, "+
		"`agent doctor` tells a blocked peer port from a dead link of this board")
	LeaderMissing = cause("quorum/leader", "if this lasts, `agent doctor` names the cause")
	HoldersSilent = cause("quorum/holders-silent", "the boards that hold the data are on, but their cluster has not "+
		"answered yet; if this lasts, `agent doctor` names the cause")
	WritesRefused = cause("quorum/alarm", "`agent doctor` says what helps")
)

// The data of too many voters is gone.
var (
	DisksGone = cause("quorum/disks-gone", "[repair] if the former disks of {BOARDS} still work, put them back; "+
		"archived data is in the `archive` of their state directories")
	RecoverFromRest = cause("quorum/rest", "else `agent recover` makes a new cluster from the newest data that is left")
	LogCutShort     = cause("quorum/log-cut", "`agent recover` makes a new cluster from the data of this board")
	AllDataGone     = cause("quorum/all-data-gone", "[power] if other boards of the fleet are off, switch them on "+
		"first: one may have got a seat since\nto make a new cluster from a snapshot, find the highest revision "+
		"with `agent snapshot list`, also on the boards that had the data\n[chosen] run `agent recover --from "+
		"SNAPSHOT` on the board that keeps it; archived data is in `archive` in the state directories\n[discard] "+
		"to start over with an empty cluster, stop the agents of all boards, then move all their state directories "+
		"away, then start them")
	DatabaseRescued = cause("quorum/database-rescued", "[power] if other boards of the fleet are off, switch them "+
		"on first, because one may have become a voter since\nif other boards had damaged data too, use the one on "+
		"which `agent snapshot list` shows the highest revision\nto make a new cluster from the copy of this "+
		"board's database, run `agent recover --from {SNAPSHOT}` on this board")
)

// A board without data waits for its seat.
var (
	SeatAwaitsSettings = cause("join/settings", "it continues automatically; if not, `agent rollout` says why")
	SeatAwaitsTwin     = cause("join/twin", anotherIdentity+"\nan earlier member of this board is removed {TIME} after "+
		"the other was last seen")
	SeatAwaitsRemoval = cause("join/former-member", "[chosen] the leader's board does it, once all other voters "+
		"answer and a replacement may be added; `agent status` there says what is missing")
)
