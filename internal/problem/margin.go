package problem

// FewVoters is doctor's finding of a cluster that has less margin than its profile asks for.
var FewVoters = check(Kind{ID: "voters", Grade: Weak, Scope: OfCluster,
	Meaning: "the cluster has fewer working voters than the profile specifies",
	Remedy: "[power] standbys replace missing voters automatically. If this persists, power on or add a board\n" +
		"[chosen] run `agent status` on a voter to see what the fleet is waiting for"})

// VoterDown is the cause if a voter has its seat and does not work.
var VoterDown = cause("voters/down", "[if] etcd may be restarting, or its board may have just lost its network or "+
	"power. If this persists, "+
	"run `agent doctor` to find the cause")
