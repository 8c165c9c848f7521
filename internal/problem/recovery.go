package problem

// A new cluster is being made from a snapshot.
var (
	RestoreAwaitsQuorum = cause("recover/awaits-quorum", "switch on the other voters; `agent recover --cancel` calls "+
		"the order off")
	RestoreAwaitsFollower = cause("recover/follower", "it follows by itself; an agent of an older version needs "+
		"`agent yield` there")
	RestorerOffBehindFence = cause("recover/fenced", "switch that board on, or check the network; if it is gone for "+
		"good, unblock writes with `agent etcdctl alarm disarm`, or run `agent recover --from FILE` here")
	RestorerOff = cause("recover/restorer-off", "switch that board on, or check the network; if it is gone for good, "+
		"run `agent recover --from FILE` here, or restart the agents of this fleet to go on without it")
	RestorerAbsent     = cause("recover/restorer-absent", "switch that board on, or check the network")
	RestoreFileMissing = cause("recover/file-missing", "put it back beside the profile")
	RestoreFileBroken  = cause("recover/file-broken", "correct or replace that file, or remove it to go "+
		"on without it; the agent notices by itself")
	RestoreFileOfAnother = cause("recover/file-of-another", "`agent status` there says why; no empty cluster is founded "+
		"in its place")
	RestoredClusterWaits = cause("recover/cluster-waits", "`agent status` there says what it waits for")
	RestoreByHand        = cause("recover/by-hand", "if it is gone for good, `agent recover --from FILE` on any board "+
		"restores a snapshot by order; to start with an empty cluster, stop the agents of all boards, remove the file "+
		"and their state directories, and start them again")
)
