package problem

// Why a board has no place in a cluster yet.
var (
	ProfileMissing = cause("profile/missing",
		"run `agent join --profile FILE`, or copy the profile to the boot partition as muster.yaml and reboot")
	ProfileUnusable = cause("profile/unusable", "correct the profile (normally /etc/muster/profile.yaml)\nthe agent "+
		"rereads an installed profile within seconds. A profile on the boot partition is read at the next boot")
	GossipPortTaken = cause("address/cannot-listen",
		"the agent retries automatically\n[if] if the port is in use, stop the program that uses it or set a "+
			"different port in every board's profile")
	NoAddressYet = cause("address/none-yet",
		"[network] check the network cable and the DHCP server, or select an address with network.cidr or "+
			"network.interface in the profile")
	SeedsFail = cause("found/seeds",
		"[if network] if the other boards are running, check `discovery.seeds` in the profile and any firewalls "+
			"between the boards")

	PlanHolderOff = cause("found/plan-holder-off",
		"[power] power on that board\n[if] if it is permanently lost, restart the agent on all boards")
	FleetOff = cause("found/fleet-off", "[power] power on the boards that have the cluster's data")
	// The commands are not quoted, so that no reader offers them as the next thing to run.
	FleetUnseen = cause("found/fleet-unseen", "connect the board to the same network as the rest of its fleet, and "+
		"check that those boards have power\n[last-resort] if the fleet has lost all its SD cards, rebuild the "+
		"cluster from a backup with `agent recover --from FOLDER`. That can be a USB stick, or a single "+
		"snapshot file\n[if risky] only if this fleet is new and has never had a cluster, "+
		"repeat agent card or agent install with --bootstrap. Never do that for a fleet that is switched off or out "+
		"of reach, because it would create a second cluster without your data")
	FoundersOff  = cause("found/founders-off", "[power] power on enough other boards to form the cluster")
	BoardsTooLow = cause("found/boards-too-low", "[if chosen] if there is no cluster yet, set `boards: {NUMBER}` in "+
		"the profile and run \"agent join --profile FILE\" with it on every board\n[if] if some boards were added "+
		"later, set `founding: never` in their profile so that they only join an existing cluster")
	SomeOnlyJoin = cause("found/join-only", "[power] power on more boards, or check the status of {BOARDS} for a "+
		"problem with the disk\n[or if risky] only if the profile there has `founding: never`, and this fleet has "+
		"never had a cluster, repeat agent card or agent install for it with --bootstrap")
	TooFewMayVote = cause("found/never-vote", "[power] power on more boards that are allowed to vote, or list fewer "+
		"boards under `never_vote` in the profile")
	BoardsTooHigh = cause("found/boards-too-high",
		"[if risky] you can also set `boards: {NUMBER}` in every board's profile, but only if the fleet has no other "+
			"boards")
	TermsDiffer = cause("found/terms-differ",
		"the profile on {BOARDS} has a different value for `boards` or `voters` than the reporting board's, so "+
			"they cannot create a cluster together\nuse the "+
			"same profile on all boards")
	SecretDiffers = cause("found/secret-differs",
		"compare `secret` in the boards' profiles. All boards of a fleet need the same secret")
	ClusterNameDiffers = cause("found/name-differs", "found boards with a different cluster name on the network: "+
		"{BOARDS}\n[if] if they should belong to the board's cluster {CLUSTER}, give them the same profile as the "+
		"board")
	HasLeft = cause("leave/left", "[if console] to have it back, run `agent join --profile FILE`")
)

// Why a step has not been taken.
var (
	OtherVotersOff    = cause("voters/others-off", "[power] power on the other voters")
	SecondVoterByHand = cause("voters/second-by-hand", "[if] if that member is meant to join, start its etcd\n[or "+
		"if] otherwise run `agent recover --gone {MEMBER}` to create a new cluster from the board's data")
	StepRetried   = cause("step/retried", "the agent retries automatically")
	StepNeedsDisk = cause("step/disk", "the agent retries automatically\ncheck whether the disk is full or mounted read-only")
	Bug           = cause("step/panic", "this is an internal error, so run `agent report` to collect the stack trace "+
		"for a bug report")
	StepUnknown       = cause("step/unknown", "install a newer version of Muster on the board to finish this operation")
	AgentRestartsSoon = cause("restart/agent", "the agent restarts automatically as soon as that is safe\n[if or] to "+
		"restart without waiting, run `agent service restart --now`. The cluster may then lose its quorum until the "+
		"board is back")
	EtcdRestartsSoon = cause("restart/etcd", "etcd restarts automatically as soon as that is safe\nthe cluster keeps "+
		"running unchanged until then")
)
