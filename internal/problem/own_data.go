package problem

// GiveUpData is the last step of a remedy for a board that holds because of its data. It never stands alone or first.
var GiveUpData = cause("data/yield", yieldAdvice)

const yieldAdvice = "to give this data up (it is archived, not deleted) and make this an empty board, run `agent " +
	"yield` on this board"

// For a board that cannot use its data while no other voter is off.
const (
	onWithoutQuorum = "no quorum of the other voters answers, though they are on\n`agent doctor` says why"
	yieldMost       = "[last-resort chosen] if half or more of the voters have damaged, lost or outdated data, run " +
		"`agent yield` on those boards, which archives it\n[chosen] `agent status` on a voter then says how to " +
		"recover"
)

// startEmpty is for a board whose agent takes no orders.
const startEmpty = "[discard] while the other voters hold the quorum, stop the agent, move the whole state " +
	"directory away and start it again: the board comes back as an empty one"

// The only board of a fleet has lost a file.
var (
	RecordLost = warning(Kind{ID: "record/lost", Grade: Weak, Brief: "this board has lost a file of its state",
		Meaning: "the fleet's only board found its list of certificates or its applied settings damaged; ends at the " +
			"agent's next start"})
	CertificatesLost = cause("record/certificates", "issue them again; to end the old ones, run `agent rotate` "+
		"first\nrun `agent rotate --finish` last")
	SettingsLost = cause("record/settings", "if you had applied others, run `agent profile apply FILE` again")
)

// Why a board cannot use its data.
var (
	IdentityUnreadable = cause("data/identity", "nothing is started, and its data is kept\n[repair] put a copy of "+
		"that file back if there is one\n[discard] else move that file away: beside a quorum the board joins anew, "+
		"and without one `agent status` says how to keep the data")
	StateTooNew = cause("data/newer", "nothing is started or changed\n[console repair] install the newer version "+
		"again and run `agent service restart`\nor, "+startEmpty)
	YieldBesideQuorum = cause("data/yield-beside-quorum", "or, if the other voters hold the quorum: "+yieldAdvice)
	DataUnreadable    = cause("data/unreadable",
		"nothing is touched while it cannot be read\ncheck the disk and its permissions")
	LogUnreadable = cause("data/log-unreadable", "nothing is touched while it cannot be read\ncheck the disk and "+
		"its cable, and replace a disk with bad sectors soon\n[power] if other boards of the fleet are off, switch "+
		"them on first\nif the error stays, run `agent yield` on this board, which archives the data and saves its "+
		"database as a snapshot if that file is sound\n[here] `agent status` on this board then says how to "+
		"recover, unless the other voters hold the quorum")
	DataNameless = cause("data/nameless", "look at what it holds\nnothing is touched")
	DataStrange  = cause("data/strange", "look at what it holds")
	DataUnjudged = cause("data/unjudged",
		"the data stays untouched, because too few other voters answer\n[power] switch on the other voters")
	VotersSilent  = cause("data/voters-silent", "the data stays untouched, because "+onWithoutQuorum)
	VotersDamaged = cause("data/voters-damaged", "the data stays untouched, because "+onWithoutQuorum+"\n"+yieldMost)
	DataGone      = cause("data/gone",
		"etcd does not start without its data\n[power network] check that the file system is mounted, or switch on "+
			"the other voters")
	DataGoneVotersOn = cause("data/gone-voters-on", "etcd does not start without its data\ncheck that the file system "+
		"is mounted\n"+onWithoutQuorum+"\n"+yieldMost)
	// The keys cannot be read from a member: after a start, etcd v3.7.5 serves no client until it has seen a leader
	// (server/embed/serve.go).
	OnlyVoterDamaged = cause("data/only-voter", "the data stays untouched, because this board is the only voter\n"+
		"[power] if other boards of the fleet are off, switch them on first\nrun `agent yield` on this board, "+
		"which archives the data and saves its database (etcd/member/snap/db) as a snapshot if that file is sound\n"+
		"find the highest revision with `agent snapshot list` on this board\nthen run `agent recover --from "+
		"SNAPSHOT` with it\n[repair] if there is no snapshot, put a copy of the state directory back, or see "+
		"`agent status` for how to start with an empty cluster")
	YieldNeedsRoom = cause("yield/no-room", "[space] free that much space, and run `agent yield` again\n[mention] "+
		"to do without this snapshot, first move {PATH} to another disk, where `agent salvage` can read it later")
	PlanMissing = cause("data/plan-missing",
		"do not delete anything\nbring founding.json back to the state directory, and start the agent again")
)

// Why a board's data may be out of date, or on the wrong side of a fork.
var (
	LogsConflict = cause("log/conflict",
		"compare what both sides hold before you give one up\nthe last log entries, as term/entry: {POSITIONS}")
	LogForked = cause("log/forked", "the data is kept, and etcd stays off\n[power] switch on the other voters: the "+
		"side that has a quorum goes on, and the other one reports its lost writes")
	LogForkedVotersOn = cause("log/forked-voters-on", "the data is kept, and etcd stays off\n"+onWithoutQuorum+
		"\nif this lasts, decide which side stays, and keep the data of its boards")
	LogLongerElsewhere = cause("log/longer-elsewhere", "[there] if etcd does not start on {BOARD}, `agent status` "+
		"there says why")
	LogOlder = cause("log/older", "etcd does not start from this disk, because acknowledged writes would "+
		"be lost\n[power] switch on the other voters: a quorum of them replaces it")
	LogOlderVotersOn = cause("log/older-voters-on", "etcd does not start from this disk, because acknowledged "+
		"writes would be lost\n[repair] put the newer disk back if there is one\n"+onWithoutQuorum+"\n"+yieldMost)
	LogSuperseded = cause("log/superseded",
		"[power] switch on the boards of the new cluster\notherwise this board starts etcd with its old data in "+
			"{TIME}")
	WitnessAwaited = cause("witness/awaited", "[there power] switch on {BOARDS}\nwithout an answer etcd starts "+
		"here in {TIME}")
	WitnessRequired = cause("witness/required", "[there power] switch on {BOARDS}\n`heal.witness: required` keeps "+
		"etcd from starting without an answer\n[last-resort console] if that board is gone for good, set "+
		"`heal.witness: optional` in the profile here and run `agent service restart`")
	MemberDiffers = cause("corrupt/member",
		"[there] if this lasts, run `agent leave` on {BOARDS}, which archives the data there\n[there] then run "+
			"`agent join --profile FILE` there")
)

// Why a board's data may be another board's.
var (
	OriginalSought = cause("identity/looking", "this clears up on its own")
	NoFingerprint  = cause("identity/no-fingerprint", "a network interface that appears late is noticed automatically\n"+
		"if the agent had an --identity before, start it with the same one")
	ClaimDisk = cause("identity/claim-disk", "if this disk belongs to this board, run `agent claim` on this board")
	ClaimData = cause("identity/claim-data", "if this data belongs to this board, run `agent claim` on this "+
		"board, which keeps it")
	CardCopied = cause("identity/card", "etcd does not start from this data, and its cluster does not answer\n"+
		"[power repair] put the card back, undo a change of MUSTER_IDENTITY, or switch on the boards of its cluster")
	DataForeign = cause("identity/data",
		"etcd does not start from it here\n[power repair] put it back on its own board, or switch on the boards of "+
			"its cluster")
	OwnerMissing = cause("identity/owner", "etcd does not start from data of unknown origin\n[repair] put the file "+
		"back")
	DataHandMade = cause("identity/hand-made", "nothing here is touched\n[mention] move the directory back to "+
		"where its own etcd finds it, start that, and let `agent adopt` take the member over")

	TwinOrMove     = cause("twin/or-move", "if this board has just changed its address, this clears up by itself")
	TwinAtFounding = cause("twin/founding", "if this board has just changed its address, this clears up by itself\n"+
		anotherIdentity)
	TwinUndecided = cause("twin/undecided",
		anotherIdentity+"\n[discard] or, where one is a copy, stop its agent, remove its state directory, and "+
			"start it")
	TwinRemembered = cause("twin/remembered", anotherIdentity+"\nthis board goes on {TIME} after the other was last seen")
	CopyRuns       = cause("twin/copy-runs", copyGivesWay)
	CopyNeeded     = cause("twin/copy-needed",
		copyGivesWay+"[power] : switch them on\n[repair] if there are no other voters, keep the copy and switch "+
			"the original off")
	CopyOvertook = cause("twin/copy-overtook",
		"[power] switch on the other voters: a quorum of them replaces it\n[power] or switch the copy on again")
	CopyOvertookVotersOn = cause("twin/copy-overtook-voters-on", "[power] switch the copy on again\n"+onWithoutQuorum)
	MemberTwice          = cause("twin/member",
		"a member never runs on two boards\n[repair] switch the other one off if this is the right one\nelse "+yieldAdvice)
)

const (
	anotherIdentity = "a board's ID comes from its serial number or else its MAC address, and some boot loaders give " +
		"every board the same one\nleave one of these boards as it is, the voter if there is one\non each of the " +
		"others, write MUSTER_IDENTITY=NAME with a name of its own into /etc/default/muster, and reboot it"
	copyGivesWay = "the copy gives way by itself once the other voters are a quorum without it"
)

// Why a board's data may be another cluster's.
var (
	FleetsClusterSilent = cause("clusters/fleets-silent",
		"the data is kept, and etcd stays off until this fleet's cluster answers\n[power] switch on its voters")
	FleetsClusterEmpty = cause("clusters/fleets-empty", "the data is kept, because that cluster shows no keys and its "+
		"clients may need these\nit is archived automatically once that cluster has keys")
	FleetsClusterUnknown = cause("clusters/unknown",
		"[power] switch on a board that has been in the fleet's cluster, or decide which cluster stays")
	TwoPlans = cause("clusters/two-plans", "`boards` was too small in a profile\n[chosen] decide which cluster "+
		"stays, and run `agent yield` on each board of the other")
	OldCardAtFounding = cause("clusters/old-card", "[repair discard] if that card is an old one, switch its board "+
		"off or empty it\nelse run `agent yield` on this board, so that this board does not found a second cluster")
	BothClustersWork = cause("clusters/both-work", "[there] run `agent status` on {BOARD}\n[chosen] if it names "+
		"the same two clusters, decide which one stays, and run `agent yield` on each board of the other")
	BothClustersHaveKeys = cause("clusters/both-have-keys", "decide which cluster stays")
	FencedAlone          = cause("clusters/fenced", "[chosen power] power on the boards of the other cluster, or "+
		"run `agent yield` on each board here\n[last-resort] if that cluster is gone for good, `agent etcdctl "+
		"alarm disarm` unblocks writes here")
	OwnClusterOff = cause("clusters/own-off", "[power] switch on the voters of this board's cluster\n[last-resort] "+
		"if they are gone for good and cluster {CLUSTER} is the right one, run `agent yield` on this board")
)

// Why etcd does not run from a board's disk.
var (
	EtcdRestarts = cause("etcd/restarts", "etcd restarts automatically")
	CardReadOnly = cause("disk/read-only",
		"the likely cause is a failing card: look at the kernel's log (`dmesg`), and mount the file system for "+
			"writing or change the card")
	EtcdPortTaken = cause("etcd/port",
		"another process listens on etcd's port: end it, or name another port in every profile")
	CardFails   = cause("disk/io", "the card answers with errors: change it soon")
	EtcdCrashes = cause("etcd/crashes",
		"etcd restarts automatically\n`journalctl -u muster` shows its last lines")
	BoardContinues = cause("disk/continues", "this board continues automatically")
	CardHangs      = cause("disk/hangs",
		"look at the kernel's log (`dmesg`)\nthis board continues automatically when the disk answers\nif it does "+
			"not, cut the board's power and change the card")
	StateInMemory = cause("disk/in-memory",
		"put the state directory on a disk: keep it out of the overlay or the tmpfs, or mount a file system there, "+
			"and restart the agent\nfor a lab that may lose everything, set `accept_data_loss: true` in the profile")
	DefragRetried = cause("space/defragment-failed",
		"it is retried automatically\nlook at the disk and the log of {BOARD}")
	InstallVotersVersion = cause("etcd/voters-version", "[repair] install the version of Muster that the voters "+
		"have")
	EtcdKeptOff      = cause("etcd/version", "etcd is not started, and the data is kept")
	InstallNewerEtcd = cause("etcd/newer-data", "[repair] install the newer version of Muster again, with etcd "+
		"{VERSION}")
	InstallOthersVersion = cause("etcd/newer-cluster", "[repair] install the version of Muster that the other "+
		"voters have")
	InstallNextMinor = cause("etcd/skipped", "[repair] install a version of Muster with etcd 3.{MINOR} on all "+
		"boards first")
	UpgradeVotersInSteps = cause("etcd/voters-behind",
		"[repair] install the version of Muster that the voters have, or upgrade them one minor version at a time")
)
