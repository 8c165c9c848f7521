package problem

// A new cluster is being made from a snapshot.
var (
	RestoreAwaitsQuorum = cause("recover/awaits-quorum", "[power] power on the other voters\n[if or] to cancel the "+
		"recovery, run `agent recover --cancel`")
	RestoreAwaitsFollower = cause("recover/follower", "[there] that board switches to the restored cluster "+
		"automatically")
	RestorerOffBehindFence = cause("recover/fenced", "[power network] power on that board, or check the network\n"+
		"[last-resort] if it is permanently lost, allow writes again with `agent etcdctl alarm disarm`\n"+
		"[or last-resort] or run `agent recover --from FILE` to restore a snapshot file yourself")
	RestorerOff = cause("recover/restorer-off", "[power network] power on that board, or check the network\n"+
		"[last-resort] if it is permanently lost, run `agent recover --from FILE` with another copy of "+
		"the snapshot, or restart the agent on all boards to continue without restoring the snapshot")
	RestorerAbsent     = cause("recover/restorer-absent", "[power network] power on that board, or check the network")
	RestoreFileMissing = cause("recover/file-missing", "[repair] put the snapshot file back next to the profile")
	RestoreFileBroken  = cause("recover/file-broken", "fix or replace the snapshot file, or remove it to continue "+
		"without restoring. The agent detects the change automatically")
	RestoreFileOfAnother = cause("recover/file-of-another", "[there] check that board's `agent status` to see why. "+
		"The boards will not create an empty cluster instead")
	RestoredClusterWaits = cause("recover/cluster-waits", "[there] check that board's `agent status` to see what it "+
		"is waiting for")
	RestoreByHand = cause("recover/by-hand", "[last-resort anywhere] if that snapshot is permanently lost, run "+
		"`agent recover --from FILE` on any board to restore another one manually\n[if or discard] to start with an "+
		"empty cluster, stop the agent on all boards, move the snapshot file and their state directories (normally "+
		"/var/lib/muster) elsewhere, and start the agents again. Keep those directories, which hold any remaining "+
		"data and snapshots")
)

// Refusals of a recovery, because the cluster works or still could.
var (
	// QuorumWorks rests on the last poll of the board's member, so the control socket confirms it by a read.
	QuorumWorks     = cause("recover/quorum", "")
	QuorumLately    = cause("recover/quorum-lately", "wait a moment, then run the command again")
	QuorumElsewhere = cause("recover/quorum-apart", "[if] if one of these boards has just restarted, wait a moment\n"+
		"[if or network] otherwise, fix the network between the boards. The cluster then continues without a recovery")
	VotersSuffice = cause("recover/voters-suffice", "run `agent status` to see why the voters cannot form a quorum\n"+
		"[chosen] a board with damaged or outdated data still counts as a voter until you run `agent yield` there, "+
		"which moves that data to the archive")
	GoneIsOn = cause("recover/gone-is-on", "[if repair] if that board is still running with its old data, power it "+
		"off or stop its agent. Wait a minute, then run the command again")
	GoneLately = cause("recover/gone-lately", "that board may just be restarting. Wait a minute, then run the "+
		"command again")
	HoldersMayReturn = cause("recover/holders-off", "[power] power on every board that still works, then run the "+
		"command again and list the permanently lost boards with --gone")
	GenerationEarlier = cause("recover/earlier-generation", "[power] power on the boards that have the current "+
		"cluster's data")
	GenerationLater = cause("recover/later-generation", "[if repair] if that cluster is only a test restore of a "+
		"backup, power off its boards and run the command again\n[or if] otherwise keep the newer cluster, and do not "+
		"recover from the board's older data. Run `agent explain` to see what the board is waiting for")
)

// Refusals of a recovery from this board's data.
var (
	SourceIdle     = cause("recover/etcd-off", "run `agent explain` to see why")
	SourceUnranked = cause("recover/unranked", "run `agent recover` again. As a last resort, stop the agent on that "+
		"board, wait a minute, and list the board with --gone to recover without its data")
	SourceElsewhere = cause("recover/elsewhere", "the cluster's data is on {BOARDS}\n"+
		"[there] run `agent recover --check` on {BOARD} to see whether it can be recovered")
	SourceOff = cause("recover/source-off", "[power network] power on a board that has the cluster's data, or "+
		"check the network between the boards")
	SourceSnapshot = cause("recover/source-snapshot", "[last-resort] only if the data is permanently lost, run "+
		"`agent recover --from SNAPSHOT`")
)

// Refusals of a recovery from a snapshot.
var (
	OwnDataMissing = cause("recover/own-data-missing", "[repair] put the board's disk back, or mount the file "+
		"system\n[last-resort] only if the data is permanently lost, run `agent yield` first, so that the board "+
		"stops waiting for it. Then repeat the recovery")
	OwnDataUnranked = cause("recover/own-data", "[if] if the cluster had a quorum a moment ago, wait and run the "+
		"command again\n[if or] only if that data is damaged, first run `agent yield`, which saves its database as a "+
		"snapshot if it can\n[if] then run `agent recover --check` to see which data is the newest")
	OtherDataUnranked = cause("recover/other-data", "[if] if the cluster had a quorum a moment ago, wait and run the "+
		"command again\n[if or there] otherwise check that board's `agent status` to see what is wrong with its data")
	OnlyVoterIsOn = cause("recover/only-voter-on", "[there] run `agent status` on {BOARD} to see why it has no quorum\n"+
		"[last-resort] only if it cannot be repaired, power it off, wait a minute, and run the command again with "+
		"--gone {NAME}")
	NoPlaceYet        = cause("recover/no-place", "try again in a moment, or on another board")
	OtherClusterNewer = cause("recover/other-cluster", "[there repair] check that board's `agent status`. If you do "+
		"not need its data, power it off and run the command again")
	WritesUnknown  = cause("recover/writes-unknown", "try again in a moment")
	ClusterWritten = cause("recover/written", "[if] add --replace to move the current data to each board's archive "+
		"and start over from the snapshot. Or use `agent restore SNAPSHOT` to write the snapshot's keys into the "+
		"running cluster")
)

// Another source is newer than the one that a recovery would use, or may be.
var (
	NewestOffline = cause("recover/newest-offline", "[power network] power on {BOARD} if it still works, then run the "+
		"command again\n[if or anywhere] if you have a copy of that snapshot, run `agent recover --from {ARGUMENTS}`")
	NewestUnannounced = cause("recover/newest-unannounced", "run the command again in a moment, because {BOARD} has "+
		"not announced that snapshot yet")
	NewestUnmeasured = cause("recover/newest-unmeasured", "[there] run `agent snapshot verify {SNAPSHOT}` on {BOARD}, "+
		"which records how much of the raft log the snapshot has. Then run the command again")
	NewestRotten = cause("recover/newest-rotten", "wait a moment while the board checks that snapshot. Then run "+
		"`agent recover --check` to see which data is the newest without it")
	UseOlderSource = cause("recover/use-older", "[last-resort or there] only if you want to give up {AMOUNT}, run "+
		"`agent recover --from {ARGUMENTS}` on {BOARD}")

	// NewestBoardOff stands before advice to recover, and is shown together with it.
	NewestBoardOff = cause("recover/newest-board-off", "[last-resort power] before any recovery, power on {BOARD} if "+
		"it still works, because it has a snapshot at revision {REVISION}, which may be the newest data")
	UseNewerSource = cause("recover/use-newer", "[if there] to keep that data, run `agent recover --from {ARGUMENTS}` "+
		"on {BOARD}")
	UseNewestSource = cause("recover/use-newest", "[if] to keep that data, run the command without --from")
)
