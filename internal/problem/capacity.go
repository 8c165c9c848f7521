package problem

const (
	seeCapacity    = ": see [Capacity](../operate/maintenance.md#capacity)"
	shortOfMemory  = "a voter is running low on memory"
	compactHistory = "look up the current revision with `agent status -v`\n[if] run `agent etcdctl compact " +
		"REVISION`\n[if] then keep less history from now on with `agent profile set etcd.history=DURATION`"
	neverVoteThere = "add {BOARDS} to the boards that never vote with `agent profile set never_vote=LIST`, so that " +
		"only boards with more memory are voters"
)

// Problems of the boards' memory.
var (
	MemoryRanOut = warning(Kind{ID: "memory", Grade: Weak, Common: true,
		Brief: "a board ran out of memory",
		Meaning: "a board ran out of memory in the last 24 hours, and the kernel killed etcd: see " +
			"[Sizing](../start/sizing.md#when-memory-runs-out)",
		Remedy: FreeMemory.Advice})
	FreeMemory = cause("memory/free", "[if repair] stop other programs on the board, raise the service's MemoryMax if "+
		"it is set, or delete data with `agent delete --compact PREFIX`. If the board has too little memory to be a "+
		"voter, list it under `never_vote` in the profile")

	MemoryKeys = warning(Kind{ID: "memory/keys", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the number of keys is near the limit for the member with the least memory" + seeCapacity})
	MemoryData = warning(Kind{ID: "memory/data", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the size of the data, including history, is near the limit for the member with the least memory" + seeCapacity})
	MemoryRevisions = warning(Kind{ID: "memory/revisions", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the number of revisions is near the limit for the member with the least memory" + seeCapacity,
		Remedy:  compactHistory})
	MemoryLeases = warning(Kind{ID: "memory/leases", Grade: Weak, Scope: OfCluster, Brief: shortOfMemory,
		Meaning: "the number of leases is near the limit for the member with the least memory" + seeCapacity,
		Remedy: "reduce the number of leases before new ones are refused: have applications share leases between " +
			"keys, revoke them, or use shorter TTLs"})
	MemoryQuota = warning(Kind{ID: "memory/quota", Grade: Weak, Scope: OfCluster,
		Brief:   "the database quota is too large for a voter's memory",
		Meaning: "the database quota is too large for the member with the least memory" + seeCapacity,
		Remedy:  "[if] if the database is still smaller than {SIZE}, run `agent profile set etcd.quota={SIZE}`"})
	MemoryClients = warning(Kind{ID: "memory/clients", Grade: Weak, Scope: OfCluster,
		Brief:   "a member is close to its client limit",
		Meaning: "the number of connections, streams or watches is near the limit for a member's memory" + seeCapacity,
		Remedy: "stop clients that leak connections, streams or watches, share one etcd client within each program, " +
			"or point some programs at other voters"})
	MemoryStandby = warning(Kind{ID: "memory/standby", Grade: Weak, Scope: OfCluster,
		Brief:   "no standby has enough memory for the data",
		Meaning: "no standby has enough memory for the data, so a failed voter could not be replaced" + seeCapacity,
		Remedy:  "add a board with as much memory as the voters, or give a standby more memory"})

	ShrinkData = cause("memory/much-data", "delete keys with `agent delete --compact PREFIX`, which also compacts "+
		"the history\n[if] if most of the data is history, "+compactHistory)
	EnlargeVoters = cause("memory/small-voters", "[repair] give the voters more memory")
	ReseatSmall   = cause("memory/larger-boards", neverVoteThere+". Otherwise a voter with too little memory is "+
		"replaced only when writes are about to be refused")
	AddLarger = cause("memory/few-larger-boards", "[if repair] give {BOARDS} more memory. Or add {COUNT} with more "+
		"memory, then "+
		neverVoteThere)
)

// No remedy names `etcdctl alarm disarm`, which also lifts the fence and clears CORRUPT.
const setQuota = " with `agent profile set etcd.quota=SIZE`"

// Problems of the database's quota.
var (
	SpaceAlarm = warning(Kind{ID: "alarm/space", Grade: Broken, Scope: OfCluster,
		Brief:   "the cluster refuses all writes",
		Meaning: "the cluster refuses all writes, because its database has reached its quota",
		Remedy: "[if] the agent on the leader frees up space and clears the alarm automatically. To see the database " +
			"sizes, run `agent etcdctl endpoint status --cluster`"})
	SpaceLow = warning(Kind{ID: "space", Grade: Weak, Scope: OfCluster,
		Brief:   "the database is close to its quota",
		Meaning: "a member's database is above 80% of its quota: see [Maintenance](../operate/maintenance.md#database-space)",
		Remedy: "the boards compact and defragment the database automatically. You need to act only if this warning " +
			"persists"})
	Quota32Bit = warning(Kind{ID: "quota", Grade: Weak,
		Brief:   "{BOARD}'s database cannot grow to the quota",
		Meaning: "on this 32-bit system the database cannot grow to the size set in `etcd.quota`",
		Remedy: "this limit applies to the whole cluster, because etcd refuses writes as soon as any member is " +
			"full. To use the whole quota, install a 64-bit system on the board"})

	LiveDataFills = cause("space/live-data", "current keys fill the quota, so you probably need to act: compaction "+
		"will not help unless keys were deleted since the last defragmentation")
	DeleteForSpace = cause("space/delete", "delete keys with `agent delete PREFIX` (you can get them back only from "+
		"an earlier snapshot)")
	BoardsMakeRoom = cause("space/boards-go-on", "the boards then reclaim space and clear any NOSPACE alarm automatically")
	BoardsEndAlarm = cause("space/boards-clear", "the boards clear the NOSPACE alarm automatically once there is "+
		"enough space")
	DefragNeedsRoom = cause("space/cramped", "[space] free up disk space on {BOARDS}: defragmentation needs the size "+
		"of the database plus {MIB} MiB. It then runs automatically")
	CompactByHand = cause("space/by-order", "look up the current revision with `agent status -v`\nrun `agent etcdctl "+
		"compact REVISION`\nthen run `agent etcdctl defrag --cluster`")

	RaiseQuota       = cause("quota/raise", "raise etcd.quota"+setQuota)
	RaiseQuotaTo     = cause("quota/raise-to", "raise etcd.quota to at most {MIB}MiB"+setQuota)
	EnlargeThenRaise = cause("quota/memory-first", "[repair] give the voters more memory ({BOARD} has enough for "+
		"only {MIB} MiB of data), and only then raise etcd.quota"+setQuota)
)
