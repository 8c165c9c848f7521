package problem

// A new cluster is being made from a snapshot.
var (
	RestoreAwaitsQuorum = cause("recover/awaits-quorum", "[power] switch on the other voters\n`agent recover "+
		"--cancel` calls the order off")
	RestoreAwaitsFollower = cause("recover/follower", "[there] it follows by itself; an agent of an older version "+
		"needs `agent yield` there")
	RestorerOffBehindFence = cause("recover/fenced", "[power network] switch that board on, or check the network\n"+
		"[last-resort] if it is gone for good, unblock writes with `agent etcdctl alarm disarm`\n[last-resort] or "+
		"run `agent recover --from FILE` on this board")
	RestorerOff = cause("recover/restorer-off", "[power network] switch that board on, or check the network\n"+
		"[last-resort] if it is gone for good, run `agent recover --from FILE` on this board, or restart the "+
		"agents of this fleet to go on without it")
	RestorerAbsent = cause("recover/restorer-absent", "[power network] switch that board on, or check the "+
		"network")
	RestoreFileMissing = cause("recover/file-missing", "[repair] put it back beside the profile")
	RestoreFileBroken  = cause("recover/file-broken", "correct or replace that file, or remove it to go "+
		"on without it; the agent notices by itself")
	RestoreFileOfAnother = cause("recover/file-of-another", "[there] `agent status` there says why; no empty "+
		"cluster is founded in its place")
	RestoredClusterWaits = cause("recover/cluster-waits", "[there] `agent status` there says what it waits for")
	RestoreByHand        = cause("recover/by-hand", "[last-resort anywhere] if it is gone for good, `agent recover "+
		"--from FILE` on any board restores a snapshot by order\n[discard] to start with an empty cluster, stop "+
		"the agents of all boards, remove the file and their state directories, and start them again")
)

// Refusals of a recovery, because the cluster works or still could.
var (
	// QuorumWorks rests on the last poll of the board's member, so the control socket confirms it by a read.
	QuorumWorks  = cause("recover/quorum", "")
	QuorumLately = cause("recover/quorum-lately", "wait a moment, then run the command again")
	QuorumApart  = cause("recover/quorum-apart", "[network] mend the network between the boards; the cluster then "+
		"continues")
	VotersSuffice = cause("recover/voters-suffice", "`agent status` says what keeps them apart\n[chosen] a voter "+
		"with damaged or outdated data counts until you run `agent yield` there")
	GoneIsOn = cause("recover/gone-is-on", "[repair] if it is still on with its old data, switch it off or stop "+
		"its agent; wait a minute, then run the command again")
	GoneLately       = cause("recover/gone-lately", "it may only be restarting; wait a minute, then run the command again")
	HoldersMayReturn = cause("recover/holders-off", "[power] switch on every board that still works, and name the "+
		"others with --gone")
	GenerationEarlier = cause("recover/earlier-generation", "[power] switch on the boards that hold the present one")
	GenerationLater   = cause("recover/later-generation", "[repair] if that is only a trial of a backup, switch "+
		"its boards off and run the command again")
)

// Refusals of a recovery from this board's data.
var (
	SourceIdle   = cause("recover/etcd-off", "`agent explain` says why")
	SourceTooOld = cause("recover/older-version", "[there] upgrade it, run `agent service restart --now` there, "+
		"and run the command again")
	SourceUnranked = cause("recover/unranked", "run `agent recover` again, or stop the agent there, wait a minute, and "+
		"name it with --gone")
	SourceElsewhere = cause("recover/elsewhere", "run the command on a board that has ({BOARDS})")
	SourceOff       = cause("recover/source-off", "[power network] switch on one that has, or check the network "+
		"between the boards")
	SourceSnapshot = cause("recover/source-snapshot", "[last-resort] only if the data is lost for good, use "+
		"`agent recover --from SNAPSHOT`")
)

// Refusals of a recovery from a snapshot.
var (
	OwnDataMissing = cause("recover/own-data-missing", "[repair] put its disk back, or mount the file system\n"+
		"[last-resort] only if the data is lost for good, run `agent yield` first")
	OwnDataNewer = cause("recover/own-data", "run `agent recover` without --from\nonly if the data is damaged, run "+
		"`agent yield` first")
	OtherDataNewer    = cause("recover/other-data", "[there] run `agent recover` there")
	NoPlaceYet        = cause("recover/no-place", "try again in a moment, or on another board")
	OtherClusterNewer = cause("recover/other-cluster", "[there repair] look at `agent status` there, or switch "+
		"that board off")
	WritesUnknown  = cause("recover/writes-unknown", "try again in a moment")
	ClusterWritten = cause("recover/written", "add --replace to move its data to the boards' archives and start from "+
		"the snapshot, or use `agent restore SNAPSHOT` to write only the snapshot's keys into it")
)
