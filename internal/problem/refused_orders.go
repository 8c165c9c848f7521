package problem

// Why the agent refuses an order.
var (
	SnapshotElsewhere = cause("recover/newer-snapshot", "[there] run `agent recover --from SNAPSHOT` there")
	DataWithoutState  = cause("claim/data-alone",
		"put the whole state directory of that board here, not the data directory alone")
	VotersUnwell = cause("leave/voters-unwell",
		"try again when `agent members` shows the other voters as healthy")
	YieldUseless  = cause("yield/useless", "`agent explain` says what this board waits for")
	LeaveInstead  = cause("yield/working", "to take it out run `agent leave`")
	InAMinute     = cause("order/too-early", "try again in a minute")
	LeaveThere    = cause("forget/on", "[there] to take it out, run `agent leave` there")
	AgentLingers  = cause("forget/agent-runs", "end that agent, or switch the board off")
	StatusSaysWhy = cause("see/status", "`agent status` says why")
	SeatHeld      = cause("forget/seated",
		"wait until a standby has taken it (`agent status` says when)\nif its member is down for good, `agent "+
			"etcdctl member remove {MEMBER}` frees the seat")
	JustStarted      = cause("order/just-started", "run the command again")
	SeatUnknown      = cause("forget/seat-unknown", "give the order on another board")
	RecoveryUnderWay = cause("recover/under-way", "wait for that, or call it off with `agent recover --cancel`")
	NameAmbiguous    = cause("order/same-name", "name one by its ID, from `agent status -o json`")
	NameUnknown      = cause("forget/unknown", "check the name, or ask a board whose `agent status` shows it")
	TryAgain         = cause("order/retry", "try again")
	RecoverAgain     = cause("recover/source-silent", "run `agent recover` again")
	ExpelThere       = cause("expel/no-answer", "run the command there")
	VotersTooMany    = cause("seat/too-many",
		"[chosen] to get there, run `agent leave` on the boards that should give up their seats")
	AlarmNamesMember = cause("see/alarms", "`agent etcdctl alarm list` names the member")
	AskDoctor        = cause("page/doctor", "`agent doctor` says why, and what helps")
	// This one stands in for the remedy of a refusal that has none, or that an older agent has sent.
	OrderChangedNothing = cause("order/refused",
		"this order changed nothing; \"agent explain\" tells more")
	LastSnapshot = cause("snapshot/last",
		"take a newer one first\n[discard] or, if that cluster no longer exists, delete the two files of the "+
			"snapshot by hand")
)

// Why a board does not join or start, or a file is left as it is.
var (
	OtherFleet = cause("join/other-fleet",
		"[discard] give the board an empty state directory before it joins another fleet")
	FileTooNew  = cause("start/newer-file", "install the newer version again\nthis one leaves that file alone")
	SecondAgent = cause("start/second-agent",
		"stop the other agent first, or give this one its own --state-dir and --run-dir")
	OtherFleetAtBoot = cause("join/other-fleet-at-boot",
		"remove the file if this board stays where it is\n[discard] else give the board an empty state directory")
	UnitMasked       = cause("service/masked", "\"systemctl unmask {UNIT}\" ends that")
	UnitOfPackage    = cause("service/package", "[mention] use apt: \"apt install muster\" or \"apt remove muster\"")
	UnitOfOthers     = cause("service/foreign", "remove it the way it was installed")
	UnitInTheWay     = cause("service/in-the-way", "move it away if it is not needed")
	ProgramMisplaced = cause("service/program",
		"move the program, \"install -m 0755 agent /usr/local/bin/agent\", and call that one")
	KeyExists = cause("owner/key-exists", "for a further key, name another file with --key")
)
