package problem

// GiveUpData is the last step of a remedy for a board that holds because of its data. It never stands alone or first.
var GiveUpData = cause("data/yield", yieldAdvice)

const yieldAdvice = "[if] to give up any local etcd data and continue as an empty board, run `agent yield` " +
	"(the data is moved to the archive, not deleted)"

// For a board that cannot use its data while no other voter is off.
const (
	onWithoutQuorum = "the other voters are online but do not respond with a quorum\nrun `agent doctor` to find out why"
	yieldMost       = "[last-resort chosen] if half or more of the voters have damaged, lost or outdated data, run " +
		"`agent yield` on those boards to move that data to the archive\n[if chosen] then run `agent status` on a " +
		"voter to see how to recover"
)

// startEmpty is for a board whose agent does not accept requests.
const startEmpty = "[discard] if the other voters have a quorum, stop the agent, move the whole state directory " +
	"(normally /var/lib/muster) elsewhere and start the agent again. The board then rejoins without any " +
	"data"

// The only board of a fleet has lost a file.
var (
	RecordLost = warning(Kind{ID: "record/lost", Grade: Weak, Brief: "{BOARD} has lost one of its state files",
		Meaning: "the list of certificates or the applied settings were damaged on the fleet's only board. The " +
			"warning clears when the agent restarts"})
	CertificatesLost = cause("record/certificates", "[if] issue the certificates again. To invalidate the old ones, "+
		"run `agent rotate` before you do\n[if] then complete that rotation with `agent rotate --finish`")
	SettingsLost = cause("record/settings", "[if] if you had applied different settings, run `agent profile apply "+
		"FILE` again")
)

// Why a board cannot use its data.
var (
	IdentityUnreadable = cause("data/identity", "etcd stays stopped, and its data is kept\n[repair] restore that "+
		"file if you have a copy\n[or if discard] otherwise move the file elsewhere. If the other voters have a "+
		"quorum, the board then rejoins as a new member. If they do not, `agent status` shows how to keep the data")
	StateTooNew = cause("data/newer", "etcd stays stopped, and nothing is changed\n[console repair] reinstall the "+
		"newer version of Muster and run `agent service restart`\n[or if] or, "+startEmpty)
	YieldBesideQuorum = cause("data/yield-beside-quorum", "[or if] or, only if the other voters have a quorum, run "+
		"`agent yield`. It moves the local etcd data to the archive, and the board continues without data")
	DataUnreadable = cause("data/unreadable",
		"the data is left untouched while it cannot be read\ncheck the disk and the permissions of the data "+
			"directory (normally /var/lib/muster/etcd)")
	LogUnreadable = cause("data/log-unreadable", "the data is left untouched while it cannot be read\ncheck the disk "+
		"and its cable. If the disk has bad sectors, replace it soon\n[if power] if other boards of the fleet are "+
		"powered off, power them on first\n[if] if the error persists, run `agent yield`. It moves the "+
		"data to the archive, and saves the database as a snapshot if that file is intact\n[if here] afterwards, if "+
		"the other voters have no quorum, run `agent status` to see how to recover")
	DataNameless = cause("data/nameless", "check what the data directory contains (normally "+
		"/var/lib/muster/etcd). It should hold the member/wal and member/snap folders of one etcd member\nthe "+
		"agent leaves it untouched\n[if discard] as a last resort, and only if the other voters have a quorum, "+
		"stop the agent, move the whole state directory (normally /var/lib/muster) elsewhere and start the "+
		"agent again. The board then rejoins without any data")
	DataStrange = cause("data/strange", "check what the data directory contains (normally "+
		"/var/lib/muster/etcd), and whether you still need it")
	DataUnjudged = cause("data/unjudged",
		"the data is left untouched, because too few other voters respond\n[power] power on the other voters")
	VotersSilent  = cause("data/voters-silent", "the data is left untouched, because "+onWithoutQuorum)
	VotersDamaged = cause("data/voters-damaged", "the data is left untouched, because "+onWithoutQuorum+"\n"+yieldMost)
	DataGone      = cause("data/gone",
		"etcd cannot start without its data\n[power network] check that the file system is mounted (the data is "+
			"normally in /var/lib/muster/etcd), or power on the other voters so that the board can copy their data")
	DataGoneVotersOn = cause("data/gone-voters-on", "etcd cannot start without its data\ncheck that the file system "+
		"is mounted (the data is normally in /var/lib/muster/etcd)\n"+onWithoutQuorum+"\n"+yieldMost)
	// The keys cannot be read from a member: after a start, etcd v3.7.5 serves no client until it has seen a leader
	// (server/embed/serve.go).
	OnlyVoterDamaged = cause("data/only-voter", "the data is left untouched, because the board is the only voter\n"+
		"[if power] if other boards of the fleet are powered off, power them on first\nrun `agent yield`. "+
		"It moves the data to the archive, and saves the database (etcd/member/snap/db) as a snapshot if that "+
		"file is intact\nrun `agent snapshot list` to find the snapshot with the highest "+
		"revision\nrestore that snapshot with `agent recover --from SNAPSHOT`\n[if repair] if there is no snapshot, "+
		"restore a copy of the state directory, or see `agent status` for how to start with an empty cluster")
	YieldNeedsRoom = cause("yield/no-room", "[space] free up that much disk space, and run `agent yield` again\n"+
		"[if or mention] to continue without saving a snapshot, first move {PATH} to another disk, where `agent "+
		"salvage` can read it later")
	PlanMissing = cause("data/plan-missing",
		"do not delete anything\n[if] if you have a copy, restore founding.json (the list of initial members) to the "+
			"state directory (normally /var/lib/muster), and restart the agent")
)

// Why a board's data may be out of date, or on the wrong side of a fork.
var (
	LogsConflict = cause("log/conflict",
		"compare the data on the board with the other members' data before you discard either\nthe last raft log "+
			"entries (term/index) are: {POSITIONS}")
	LogForked = cause("log/forked", "the data is kept, and etcd stays stopped\n[power] power on the other voters. "+
		"The side that has a quorum then continues, and the other side reports which writes were lost")
	LogForkedVotersOn = cause("log/forked-voters-on", "the data is kept, and etcd stays stopped\n"+onWithoutQuorum+
		"\n[if] if this persists, decide which of the diverged histories to keep, and leave the data on those boards "+
		"in place")
	LogLongerElsewhere = cause("log/longer-elsewhere", "[if there] if etcd does not start on {BOARD}, run `agent "+
		"status` there to see why")
	LogOlder = cause("log/older", "etcd is not started from this outdated disk, because acknowledged writes would be "+
		"lost\n[power] power on the other voters. Once they have a quorum, the outdated data is replaced "+
		"automatically")
	LogOlderVotersOn = cause("log/older-voters-on", "etcd is not started from this outdated disk, because "+
		"acknowledged writes would be lost\n[repair] put the newer disk back if you have it\n"+onWithoutQuorum+"\n"+yieldMost)
	LogSuperseded = cause("log/superseded",
		"[power] power on the boards of the new cluster, which that recovery or restore created\n[or if] otherwise "+
			"the board starts etcd with its old data in {TIME}")
	WitnessAwaited = cause("witness/awaited", "[there power] power on {BOARDS}\n[if] if there is no response, the "+
		"board starts etcd anyway in {TIME}")
	WitnessRequired = cause("witness/required", "[there power] power on {BOARDS}\nthe profile sets `heal.witness: "+
		"required`, so etcd does not start until another board responds, to confirm that the board's data "+
		"is not outdated\n[risky last-resort console] if that board is permanently lost, set `heal.witness: "+
		"optional` in the board's profile and run `agent service restart`")
	MemberDiffers = cause("corrupt/member",
		"[if there] if this persists, run `agent leave` on {BOARDS} to move the inconsistent data to the "+
			"archive\n"+
			"[if there rejoin] then run `agent join --profile FILE` there")
)

// Why a board's data may be another board's.
var (
	OriginalSought = cause("identity/looking", "no action is needed")
	NoFingerprint  = cause("identity/no-fingerprint", "[if] if a network interface appears later, the agent detects "+
		"it automatically\n[if] if you used to start the agent with --identity, start it with the same value")
	ClaimDisk = cause("identity/claim-disk", "[if] if this disk belongs to the board (it is not a copy of a disk "+
		"that another board still uses), run `agent claim`")
	ClaimData = cause("identity/claim-data", "[if] as a last resort, if this data belongs to the board (no other "+
		"board will run this etcd member again), run `agent claim` to keep using it")
	CardCopied = cause("identity/card", "etcd is not started from this data, and the cluster it belongs to does not "+
		"respond\n[power repair] put the SD card back in its original board, undo any change to MUSTER_IDENTITY "+
		"in /etc/default/muster, or "+
		"power on the other boards of that cluster")
	DataForeign = cause("identity/data",
		"the board does not start etcd from that data\n[power repair] move the data back to its original board, or "+
			"power on the other boards of its cluster")
	OwnerMissing = cause("identity/owner", "etcd is not started from data of unknown origin\n[repair] restore the "+
		"missing file if you have a copy")
	DataHandMade = cause("identity/hand-made", "the data is left untouched\n[mention] move the directory back to its "+
		"original location, start your own etcd from it, and then run `agent adopt` to have Muster take over the member")

	TwinOrMove = cause("twin/or-move", "[if] if the board's IP address has just changed, no action is needed: that "+
		"is its own old address, and the wait ends automatically")
	TwinAtFounding = cause("twin/founding", "[if] if the board's IP address has just changed, no action is needed\n"+
		anotherIdentity)
	TwinUndecided = cause("twin/undecided",
		anotherIdentity+"\n[or if discard] or, if one board is a clone of the other, stop the clone's agent, move its "+
			"state directory elsewhere (it may hold data that no other board has), and start the agent again")
	TwinRemembered = cause("twin/remembered", anotherIdentity+"\nthe board continues once the duplicate has not "+
		"been seen for {TIME}")
	CopyRuns   = cause("twin/copy-runs", copyGivesWay)
	CopyNeeded = cause("twin/copy-needed",
		copyGivesWay+"[power] , so power them on\n[if repair] if there are no other voters, keep the cloned board and "+
			"power off the original")
	CopyOvertook = cause("twin/copy-overtook",
		"[power] power on the other voters. Once they have a quorum, the board's data is replaced automatically\n"+
			"[if power] if you cannot, power the cloned board on again (the one with the copy of the disk)")
	CopyOvertookVotersOn = cause("twin/copy-overtook-voters-on", "[power] power the cloned board on again (the "+
		"one with the copy of the disk)\n"+onWithoutQuorum)
	MemberTwice = cause("twin/member",
		"the same etcd member must not run on two boards\n[if repair] if the board should run the member, power off "+
			"the other board\n[or] otherwise, "+yieldAdvice)
)

const (
	anotherIdentity = "a board's ID is derived from its serial number or, failing that, its MAC address, and some " +
		"boot loaders give every board the same one\nleave one of these boards unchanged (the voter, if there is " +
		"one)\non each of the others, add MUSTER_IDENTITY=NAME with a unique name to /etc/default/muster, and reboot"
	copyGivesWay = "the cloned board stops using the copied data automatically once the other voters have a quorum without it"
)

// Why a board's data may be another cluster's.
var (
	FleetsClusterSilent = cause("clusters/fleets-silent",
		"the data is kept, and etcd stays stopped until this fleet's cluster responds\n[power] power on that "+
			"cluster's voters")
	RestoredByHand = cause("clusters/restored-by-hand", "etcd is not started from this data. It may come from "+
		"etcdutl's restore, which creates a cluster that is not this fleet's\n"+
		"[if repair] if you still have the previous data directory and want it back, stop the agent and move it "+
		"back into place\n"+
		"[if or there] otherwise, run `agent yield` on {BOARDS} (the data is moved to the archive, "+
		"not deleted)")
	RestoreAfterYield = cause("clusters/restore-after-yield",
		"[if anywhere] if the fleet then has no quorum, restore the snapshot file with `agent recover --from FILE`")
	FleetsClusterEmpty = cause("clusters/fleets-empty", "the data is kept, because the fleet's cluster appears to be "+
		"empty and clients may need these keys\nthe data is moved to the archive automatically once that cluster has keys")
	FleetsClusterUnknown = cause("clusters/unknown",
		"[power] power on a board that has been a member of the fleet's cluster, or decide which cluster to keep")
	TwoPlans = cause("clusters/two-plans", "this happened because `boards` was set too low in a profile\n[chosen] "+
		"decide which cluster to keep, and run `agent yield` on each board of the other cluster to move its data to "+
		"the archive")
	OldCardAtFounding = cause("clusters/old-card", "[if repair discard] if that board's SD card is left over from an "+
		"old cluster, power the board off or erase the SD card\n[or if] otherwise run `agent yield`, "+
		"so that it does not create a second cluster")
	BothClustersWork = cause("clusters/both-work", "[there] run `agent status` on {BOARD}\n[if chosen] if it reports "+
		"the same two clusters, decide which one to keep, and run `agent yield` on each board of the other cluster "+
		"to move its data to the archive")
	BothClustersHaveKeys = cause("clusters/both-have-keys", "decide which cluster to keep. Muster does not merge "+
		"their data or choose for you")
	FencedAlone = cause("clusters/fenced", "[if chosen power] power on the boards of the other cluster, or run "+
		"`agent yield` on each board of the blocked cluster to move its data to the archive\n[last-resort] if the "+
		"other cluster is permanently lost, or you have cancelled the recovery that was to create it, allow writes again "+
		"with `agent etcdctl alarm disarm`")
	OwnClusterOff = cause("clusters/own-off", "[power] power on the voters of the board's cluster\n[last-resort] if "+
		"they are permanently lost and you want to keep cluster {CLUSTER}, run `agent yield` to move "+
		"its data to the archive")
)

// Why etcd does not run from a board's disk.
var (
	EtcdRestarts = cause("etcd/restarts", "etcd restarts automatically")
	CardReadOnly = cause("disk/read-only",
		"the SD card is probably failing. Check the kernel log (`dmesg`), then remount the file system read-write or "+
			"replace the SD card")
	EtcdPortTaken = cause("etcd/port",
		"another process is using etcd's port. Stop it, or set a different port in every board's profile")
	CardFails   = cause("disk/io", "the SD card or disk reports I/O errors. Replace it soon")
	EtcdCrashes = cause("etcd/crashes",
		"etcd restarts automatically\nrun `agent logs` to see its last log lines")
	BoardContinues = cause("disk/continues", "the board resumes automatically once its disk is writable. A new "+
		"SD card needs Muster and the profile")
	CardHangs = cause("disk/hangs",
		"check the kernel log (`dmesg`)\nthe board resumes automatically when the disk responds again\n[if] if the "+
			"disk does not recover, power off the board and replace its SD card")
	StateInMemory = cause("disk/in-memory",
		"put the state directory (normally /var/lib/muster) on a disk: exclude it from the overlay or tmpfs, or "+
			"mount a file system on it. If the board has had data before, copy that to the new file system first. "+
			"With overlayroot, also set its option recurse=0. Then restart the agent\n[risky if] for a test setup "+
			"where losing all data is acceptable, set `accept_data_loss: true` in the profile")
	DataInMemory = cause("disk/data-in-memory",
		"[if] if you have switched on an overlay root since the board last ran, switch it off again and reboot. The "+
			"data is still on the disk below it\n[or if] otherwise stop the agent, copy the whole state directory "+
			"(normally /var/lib/muster) with its owners to a disk, mount that copy in its place at every boot, and "+
			"start the agent. With overlayroot, also set its option recurse=0\ndo not mount an empty file system "+
			"there, because boards without their data can create a new, empty cluster")
	DefragRetried = cause("space/defragment-failed",
		"defragmentation is retried automatically\ncheck the disk and the agent's log on {BOARD}")
	InstallVotersVersion = cause("etcd/voters-version", "[repair] on the board, install the version of Muster that "+
		"the voters run")
	EtcdKeptOff      = cause("etcd/version", "etcd is not started, and the data is kept")
	InstallNewerEtcd = cause("etcd/newer-data", "[repair] reinstall the newer version of Muster, which includes etcd "+
		"{VERSION}")
	InstallOthersVersion = cause("etcd/newer-cluster", "[repair] on the board, install the version of Muster that "+
		"the other voters run")
	InstallNextMinor = cause("etcd/skipped", "[repair] install a version of Muster with etcd 3.{MINOR} on all "+
		"boards first")
	UpgradeVotersInSteps = cause("etcd/voters-behind",
		"[repair] on the board, install the version of Muster that the voters run, or upgrade the voters one etcd "+
			"minor version at a time")
)
