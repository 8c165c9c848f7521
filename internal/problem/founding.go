package problem

// Why a board has no place in a cluster yet.
var (
	ProfileMissing = cause("profile/missing",
		"run `agent join --profile FILE`, or put muster.yaml on the boot partition and boot")
	ProfileUnusable = cause("profile/unusable", "correct the profile\nthe agent reads an installed one again within "+
		"seconds, and one on the boot partition at the next boot")
	GossipPortTaken = cause("address/cannot-listen",
		"it is retried automatically\nif a port is taken, free it or name another one in every profile")
	NoAddressYet = cause("address/none-yet",
		"[network] check its cable and DHCP, or name one with network.cidr or network.interface in the profile")
	SeedsFail = cause("found/seeds",
		"[network] if the other boards are on, check `discovery.seeds` in the profile and the firewalls between "+
			"them")

	PlanHolderOff = cause("found/plan-holder-off",
		"[power] switch that board on\nif it is gone for good, restart the agents on all boards")
	FleetOff     = cause("found/fleet-off", "[power] switch on the boards that hold the data")
	FleetUnseen  = cause("found/fleet-unseen", "connect this board to its fleet")
	FoundersOff  = cause("found/founders-off", "[power] switch on enough other boards of the fleet")
	BoardsTooLow = cause("found/boards-too-low", "[chosen] if there is no cluster yet, set `boards: {NUMBER}` in "+
		"the profile and run \"agent join --profile FILE\" with it on every board\nif some boards were added "+
		"later, give those `founding: never`")
	TooFewMayVote = cause("found/never-vote", "[power] switch on more boards that may vote, or name fewer under "+
		"`never_vote`")
	BoardsTooHigh = cause("found/boards-too-high",
		"only if the fleet has no further boards, `boards: {NUMBER}` in all profiles works too")
	TermsDiffer = cause("found/terms-differ",
		"{BOARDS}: `boards` or `voters` differs from this board's profile\nuse one and the same profile")
	SecretDiffers = cause("found/secret-differs",
		"compare `secret` in the profiles: this board and those others do not have the same one")
	ClusterNameDiffers = cause("found/name-differs", "boards of other clusters are nearby: {BOARDS}\nif they are meant "+
		"to be of {CLUSTER}, their profile differs from this one")
	HasLeft = cause("leave/left", "[console] to have it back, run `agent join --profile FILE`")
)

// Why a step has not been taken.
var (
	OtherVotersOff    = cause("voters/others-off", "[power] switch on the other voters")
	SecondVoterByHand = cause("voters/second-by-hand", "start that member's etcd, if it is meant to join\nif no etcd is "+
		"to run there, `agent recover --gone {MEMBER}` makes a new cluster from the data of this board")
	StepRetried   = cause("step/retried", "it is retried automatically")
	StepNeedsDisk = cause("step/disk", "it is retried automatically\nlook at the disk: is it full, or mounted read-only?")
	Bug           = cause("step/panic", "`agent report` collects its stack for a bug report")
	StepUnknown   = cause("step/unknown", "a newer version of the agent can finish it")
	AgentsTurn    = cause("restart/agent", "it continues automatically\n`agent service restart --now` does not wait")
	EtcdsTurn     = cause("restart/etcd", "it continues automatically\nuntil then the cluster works as it is")
)
