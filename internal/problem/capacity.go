package problem

const (
	seeCapacity    = ": see [Capacity](../operate/maintenance.md#capacity)"
	shortOfMemory  = "the smallest voter is short of memory"
	compactHistory = "look up the revision in `agent status`\nrun `agent etcdctl compact REVISION`, and shorten " +
		"etcd.history"
	neverVoteThere = "name {BOARDS} under `never_vote` in the profile and run `agent profile apply FILE`, so that only " +
		"larger boards vote"
)

// Problems of the boards' memory.
var (
	MemoryRanOut = warning(Kind{ID: "memory", Grade: Weak,
		Brief: "memory ran out",
		Meaning: "within the last day the kernel killed etcd on a board for lack of memory: see " +
			"[Sizing](../start/sizing.md#when-memory-runs-out)",
		Remedy: FreeMemory.Advice})
	FreeMemory = cause("memory/free", "[repair] end other programs on the board, raise the service's MemoryMax if "+
		"it has one, or keep less data (`agent delete --compact PREFIX`); a board with too little memory belongs "+
		"under `never_vote` in the profile")

	MemoryKeys = warning(Kind{ID: "memory/keys", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the keys are many for the smallest member's memory" + seeCapacity})
	MemoryData = warning(Kind{ID: "memory/data", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the data with its history is large for the smallest member's memory" + seeCapacity})
	MemoryRevisions = warning(Kind{ID: "memory/revisions", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the history is long for the smallest member's memory" + seeCapacity,
		Remedy:  compactHistory})
	MemoryLeases = warning(Kind{ID: "memory/leases", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the leases are many for the smallest member's memory" + seeCapacity,
		Remedy:  "have applications share leases among keys, revoke them or shorten them, before new ones are refused"})
	MemoryQuota = warning(Kind{ID: "memory/quota", Grade: Weak, Scope: OfCluster,
		Brief:   "the quota exceeds what the smallest voter holds",
		Meaning: "the quota is large for the smallest member's memory" + seeCapacity,
		Remedy:  "while the database is smaller, set etcd.quota to {SIZE} and run `agent profile apply FILE`"})
	MemoryClients = warning(Kind{ID: "memory/clients", Grade: Weak, Scope: OfCluster,
		Brief:   "a member nears its limit of clients",
		Meaning: "the connections, streams or watches are many for a member's memory" + seeCapacity,
		Remedy:  "end clients that leak them, share one client in each program, or move programs to other voters"})
	MemoryStandby = warning(Kind{ID: "memory/standby", Grade: Weak, Scope: OfCluster,
		Brief:   "no standby has enough memory for the data",
		Meaning: "no standby has enough memory for the data, so none would replace a voter" + seeCapacity,
		Remedy:  "add a board with as much memory as the voters have, or give a standby more"})

	ShrinkData = cause("memory/much-data", "delete keys with `agent delete --compact PREFIX`, which also drops the "+
		"history\nif most of it is history, "+compactHistory)
	EnlargeVoters = cause("memory/small-voters", "[repair] give the voters more memory")
	ReseatSmall   = cause("memory/larger-boards", neverVoteThere+"; without that, a seat moves only when writes are "+
		"about to be refused")
	AddLarger = cause("memory/few-larger-boards", "[repair] give {BOARDS} more memory; or add {COUNT} with more "+
		"memory, then "+
		neverVoteThere)
)

// No remedy names `etcdctl alarm disarm`, which also lifts the fence and clears CORRUPT.
const applyQuota = " in the profile and run `agent profile apply FILE`"

// Problems of the database's quota.
var (
	SpaceAlarm = warning(Kind{ID: "alarm/space", Grade: Broken, Scope: OfCluster,
		Brief:   "the cluster refuses all writes",
		Meaning: "the cluster refuses all writes, because its database has reached its quota",
		Remedy: "the leader's board makes room and clears the alarm; `agent etcdctl endpoint status --cluster` shows " +
			"the sizes"})
	SpaceLow = warning(Kind{ID: "space", Grade: Weak, Scope: OfCluster,
		Brief: "the database nears its quota",
		Meaning: "a member's database has passed 80 % of its quota: see " +
			"[Maintenance](../operate/maintenance.md#database-space)",
		Remedy: "the boards drop history and defragment by themselves, and need help only if this stays"})
	Quota32Bit = warning(Kind{ID: "quota", Grade: Weak,
		Brief:   "this board's database cannot grow to the quota",
		Meaning: "the database cannot grow as far as the profile says",
		Remedy:  "the cluster refuses writes when its first member is full, so this holds for all of it"})

	LiveDataFills = cause("space/live-data", "unless keys were deleted since the last defragmentation, live data "+
		"fills the quota")
	DeleteForSpace  = cause("space/delete", "delete keys (`agent delete PREFIX`; only a snapshot from before can undo that)")
	BoardsMakeRoom  = cause("space/boards-go-on", "the boards do the rest")
	BoardsEndAlarm  = cause("space/boards-clear", "the boards clear the alarm NOSPACE once there is room")
	DefragNeedsRoom = cause("space/cramped", "[space] a defragmentation needs room: free as much disk space on "+
		"{BOARDS} as the database has, plus {MIB} MiB; the boards do the rest")
	CompactByHand = cause("space/by-order", "look up the revision in `agent status`\nrun `agent etcdctl compact "+
		"REVISION`\nthen run `agent etcdctl defrag --cluster`")

	RaiseQuota       = cause("quota/raise", "[repair] raise etcd.quota"+applyQuota)
	RaiseQuotaTo     = cause("quota/raise-to", "[repair] raise etcd.quota to at most {MIB}MiB"+applyQuota)
	EnlargeThenRaise = cause("quota/memory-first", "[repair] give the voters more memory ({BOARD} holds {MIB} MiB "+
		"of data), and only then raise etcd.quota"+applyQuota)
)
