package problem

// NoQuorum is the warning of a board without a running member.
var NoQuorum = warning(Kind{ID: "quorum", Grade: Broken, Scope: OfCluster,
	Brief: "a quorum is not reachable",
	Meaning: "the members that this board can reach have no leader. Only boards that do not run etcd themselves " +
		"report this warning",
	Remedy: "[there] run `agent status` on those boards to see the cause and how to fix it"})

// Findings of doctor.
var (
	QuorumLost = check(Kind{ID: "lost-quorum", Grade: Broken, Scope: OfCluster,
		Remedy: "[if chosen] a leader election normally takes seconds. If this persists, run `agent status` on a " +
			"voter to see why"})
	QuorumFirst = cause("quorum/first", "you cannot fix this while the cluster has no quorum. Once it has one "+
		"again, this hint will show the fix")
	QuorumStarved = check(Kind{ID: "memory", Grade: Broken})
)

// Boards with data are out of reach. No board can tell one that is off from one that it fails to find, so these
// remedies lose nothing.
var (
	VotersOff = cause("quorum/voters-off", "[power network] power on the other voters, or check the network between "+
		"the boards. The cluster resumes automatically when a majority of the voters is back")
	VotersMissed = cause("quorum/voters-missed", "[there agent power network] check {THEIR} power, network and "+
		"agent")
	VotersStarting = cause("quorum/voters-starting", "enough voters are online. After a power cut, they wait up to a "+
		"minute for the other boards before they start etcd\n[if there] if this persists, run `agent explain` on those "+
		"voters to see why")
	OwnEtcdDown = cause("quorum/own-etcd", "[if] etcd is not ready on the board. If this persists, run `agent "+
		"explain` to see why")
	HoldersOff = cause("quorum/holders-off", "[power network] power on the boards that have the cluster's data, or "+
		"check the network between the boards. Muster will not create a second cluster automatically")
	SeesNobody = cause("quorum/sees-nobody", "[network] the board cannot reach any other board, so check its own "+
		"network connection first")
	QuorumSilent = cause("quorum/unanswered", "[power network] check that the voters are powered on, and check the "+
		"network between the boards")
	VotersEmptied = cause("quorum/voters-emptied", "the voters' boards are online, but no longer have the cluster's "+
		"data\nrun `agent explain` to see how to recover")
	VotersRestored = cause("quorum/voters-restored", "the data on {BOARDS} belongs to another cluster. It may come "+
		"from etcdutl's restore\n[there] run `agent status` on {BOARD} to see how to continue")
	NewerDataOff = cause("quorum/newer-data-off", "[power network] the fleet's newest data may be on boards that are "+
		"offline, so power on {BOARDS}, or check the network between the boards")
	LastVotersKnown = cause("quorum/last-voters", "the last known voters were {BOARDS}")

	VotersHidden = cause("quorum/gossip", "[clue network] multicast discovery shows that {BOARDS} {IS} running, but "+
		"gossip traffic does not get through. Open TCP and UDP port {PORT} in every firewall between the boards")
	HeardNobody = cause("quorum/heard-nobody", "[clue network] the board has not heard from any other board since "+
		"its agent started. If the other boards are running, check that TCP and UDP port {PORT} is open between them")
	VotersForeign = cause("quorum/secret", "[clue] some boards on the network have the same cluster name but a "+
		"different secret ({BOARDS}). If they have the cluster's data, give all boards the same profile")
	PerhapsExpelled = cause("quorum/expelled", "[clue] the board may have been expelled, because other boards use a "+
		"different secret for this cluster ({BOARDS})")
	DiskElsewhere = cause("quorum/disk-elsewhere", "[clue there] the disk of a missing board may have been moved to "+
		"{BOARDS}. Run `agent status` there to see what to do")
	VotersUnfound = cause("quorum/seeds", "[if clue chosen] {SEEDS}. If the other boards are running, correct "+
		"`discovery.seeds` in the profile, and run `agent join --profile FILE` with it on each board")
)

// The last resorts for boards that stay out of reach. They lose writes, so they never come first.
var (
	RecoverWithout = cause("quorum/recover", "[last-resort] only if the missing boards are permanently lost, run "+
		"`agent recover --check` to see how to recover without them")
	FindSnapshot = cause("quorum/find-snapshot", "[last-resort there] run `agent snapshot list` on {BOARD} to "+
		"find the snapshot's name")
	RecoverFromSnapshot = cause("quorum/snapshot", "[last-resort there] only if the data is permanently lost, run "+
		"`agent recover --from {SNAPSHOT}` {PLACE}. Writes made after that snapshot will be lost")
	RecoverFromSnapshotWithout = cause("quorum/snapshot-gone", "[last-resort there] only if the data is permanently "+
		"lost, keep {BOARDS} powered off and run `agent recover --from {ARGUMENTS}` {PLACE}. Writes made after that "+
		"snapshot will be lost")
)

// Enough voters are on, and have no leader.
var (
	// The data cannot be shrunk first, because that needs a quorum. The unit forbids swap.
	VotersStarved = cause("quorum/memory", "[repair] etcd must replay its whole raft log to start, so temporarily "+
		"give those boards more memory: stop other programs, raise the service's MemoryMax, or add swap and raise "+
		"the service's MemorySwapMax. etcd restarts automatically\n[repair] then shrink the data with `agent delete "+
		"--compact PREFIX`. If you cannot add memory, recover from a snapshot as described in "+
		"docs/operate/troubleshooting.md")
	VotersOnBadDisks = cause("quorum/disks", "[there] run `agent status` on each affected board to see how to fix its disk")
	VotersIdle       = cause("quorum/idle", "[there] run `agent status` on each affected board to see why etcd is "+
		"not running")
	VotersShut   = cause("quorum/port", "[network] open etcd's peer port in every firewall between the boards")
	VotersNarrow = cause("quorum/mtu", "set the same MTU on all boards and switches. The warning about large packets "+
		"shows how to find the link with the smaller MTU")
	VotersDisconnected = cause("quorum/apart", "[if] {ON} of {ALL} voters are online, which is enough for a quorum. If this "+
		"persists, run `agent doctor` to check whether a peer port is blocked or the board's network link is down")
	LeaderMissing = cause("quorum/leader", "[if] if this persists, run `agent doctor` to find the cause")
	HoldersSilent = cause("quorum/holders-silent", "[if] the boards that have the cluster's data are online, but "+
		"etcd has not responded yet. If this persists, run `agent doctor` to find the cause")
	WritesRefused = cause("quorum/alarm", "run `agent doctor` to see how to fix it")
)

// The data of too many voters is gone.
var (
	DisksGone = cause("quorum/disks-gone", "[if repair] if the original disks of {BOARDS} still work, put them back. "+
		"Any archived data is in the `archive` folder of each board's state directory")
	RecoverFromRest = cause("quorum/rest", "[or if] otherwise run `agent recover` to create a new cluster from the "+
		"newest remaining data. Writes that were only on the lost disks will be missing")
	LogCutShort = cause("quorum/log-cut", "run `agent recover` to create a new cluster from the board's data")
	AllDataGone = cause("quorum/all-data-gone", "[if power] if other boards of the fleet are powered off, power them "+
		"on first, because one may have become a voter and still have the data\n[if] to create a new cluster from a "+
		"snapshot, find the one with the highest revision in `agent snapshot list`. Snapshots are stored per board, "+
		"so also check the boards that had the data\n[chosen] run `agent recover --from SNAPSHOT` on the board that "+
		"stores that snapshot. Any archived data is in the `archive` folder of each board's state directory\n"+
		"[if or anywhere] if you have a newer snapshot in a file, run `agent recover --from FILE` instead\n"+
		"[if or discard] to start over with an empty cluster, stop the agent on all boards, then move all their state "+
		"directories (normally /var/lib/muster) elsewhere, then start the agents")
	SnapshotRemains = cause("quorum/snapshot-remains", "[if power] if other boards of the fleet are powered off, "+
		"power them on first, because one may have become a voter and still have the data\n[if there] to create a "+
		"new cluster from the newest snapshot, run `agent recover --from {SNAPSHOT}` on {BOARD}. Any archived data is "+
		"in the `archive` folder of each board's state directory\n"+
		"[if or anywhere] if you have a newer snapshot in a file, run `agent recover --from FILE` instead")
)

// A board without data waits for its seat.
var (
	SeatAwaitsSettings = cause("join/settings", "[if] the board should continue joining automatically. If it does "+
		"not, run `agent rollout` to see why")
	SeatAwaitsTwin = cause("join/twin", anotherIdentity+"\nthe board's old etcd member is removed once the "+
		"duplicate has not been seen for {TIME}")
	SeatAwaitsRemoval = cause("join/former-member", "[if chosen] the leader removes the old member automatically once "+
		"all other voters respond and a replacement can be added. Run `agent status` on the leader to see what it is "+
		"waiting for")
)
