package problem

// Why the agent refuses a request.
var (
	DataWithoutState = cause("claim/data-alone",
		"copy the original board's whole state directory to the board, not just the data directory")
	VotersUnwell = cause("leave/voters-unwell",
		"try again when `agent members` shows the other voters as healthy")
	YieldUseless = cause("yield/useless", "run `agent explain` to see what the board is waiting for")
	LeaveInstead = cause("yield/working", "[if] to remove the board from the cluster, run `agent leave`")
	InAMinute    = cause("order/too-early", "try again in a minute")
	LeaveThere   = cause("forget/on", "[if there] to remove a running board from the fleet, have that board run "+
		"`agent leave`")
	AgentLingers     = cause("forget/agent-runs", "stop that agent, or power off the board. Then run the command again")
	DoctorSaysWhy    = cause("see/doctor", "[if] if this persists, run `agent doctor`")
	StatusThere      = cause("see/status-there", "[if there] if this persists, run `agent status` on {BOARD}")
	RolloutSaysMore  = cause("see/rollout-status", "run `agent rollout` to see the rollout status and the next step")
	SameCluster      = cause("see/clusters", "run `agent doctor` to check whether all boards are in the same cluster")
	CertificateNames = cause("see/certificates", "run `agent cert list` to see the names")
	SetHostname      = cause("name/none", "set one with `agent hostname NAME`")
	FirstStartsFail  = cause("etcd/first-starts", "find out why the starts fail with `agent logs`, "+
		"and then remove those directories")
	StatusSaysWhy = cause("see/status", "run `agent status` to see why")
	SeatHeld      = cause("forget/seated",
		"wait until a standby has replaced that board (`agent status` shows when)\n[if or] if the board is "+
			"permanently lost, remove its member now with `agent etcdctl member remove {MEMBER}`")
	JustStarted      = cause("order/just-started", "run the command again")
	SeatUnknown      = cause("forget/seat-unknown", "run the command on another board")
	RecoveryUnderWay = cause("recover/under-way", "[if] wait for that recovery to finish, or cancel it with `agent "+
		"recover --cancel`")
	CancelThere     = cause("recover/cancel-there", "[there] have that board run `agent recover --cancel`")
	NothingToCancel = cause("recover/not-running", "run `agent status` to see the state of the cluster")
	NameAmbiguous   = cause("order/same-name", "specify the board by its ID, which `agent status -o json` shows")
	NameUnknown     = cause("forget/unknown", "[if] check the name, or run the command on a board where `agent "+
		"status` lists that name")
	NameTheFleet = cause("settings/other-fleet", "repeat the command with --profile, and give it the profile of the "+
		"fleet that you want to change")
	KeepExternalCopies = cause("settings/backup-to", "add the fleet's `backup.to` to the file, and apply it again\n"+
		"[if or] if you no longer want external copies, first run `agent profile set backup.to=`")
	KeepPings = cause("settings/alert-ping", "copy `alert.ping` from `agent profile show` into the file, and apply it "+
		"again\n[if or] if you no longer want the alarm, first run `agent profile set alert.ping=`")
	InstallTooMany = cause("install/too-many", "set `boards` in your profile to the number of boards that you have, "+
		"and run the command again")
	TryAgain      = cause("order/retry", "try again")
	RecoverAgain  = cause("recover/source-silent", "run `agent recover` again")
	ExpelThere    = cause("expel/no-answer", "run the command on that board")
	VotersTooMany = cause("seat/too-many",
		"[if chosen] to reduce the number of voters, run `agent leave` on the boards that should stop being voters")
	AlarmNamesMember = cause("see/alarms", "run `agent etcdctl alarm list` to see which member is affected")
	AskDoctor        = cause("page/doctor", "run `agent doctor` to see the cause and how to fix it")
	// This one stands in for the remedy of a refusal that has none.
	RequestChangedNothing = cause("order/refused",
		`nothing was changed. Run "agent explain" for details`)
	LastSnapshot = cause("snapshot/last",
		"take a newer snapshot first\n[or if discard] or, if that cluster no longer exists, delete the snapshot's two "+
			"files manually (its .db.gz and .json files, normally in /var/lib/muster/snapshots)")
)

// Why a board does not join or start, or a file is left as it is.
var (
	OtherFleet = cause("join/other-fleet",
		"[discard] give the board an empty state directory before it joins another fleet: stop the agent, and move "+
			"the existing one (normally /var/lib/muster) elsewhere. Keep it, because it holds the board's data and "+
			"snapshots. If you did not mean to change fleets, use the current fleet's profile instead")
	FileTooNew  = cause("start/newer-file", "reinstall the newer version of Muster\nthis version leaves that file unchanged")
	SecondAgent = cause("start/second-agent",
		"stop the other agent first, or give this one its own --state-dir and --run-dir")
	OtherFleetAtBoot = cause("join/other-fleet-at-boot",
		"[if] to keep the board in its current fleet, remove the file\n[if or discard] to move it to the other "+
			"fleet, give the board an empty state directory: stop the agent, move the existing one (normally "+
			"/var/lib/muster) elsewhere, and reboot. Keep that directory, because it holds the board's data and "+
			"snapshots")
	UnitMasked    = cause("service/masked", `unmask it with "systemctl unmask {UNIT}"`)
	UnitOfPackage = cause("service/package", `[mention] the package manages the service, so use apt: "apt install `+
		`muster" or "apt remove muster"`)
	UnitOfOthers = cause("service/foreign", "remove that unit file the same way it was installed")
	UnitInTheWay = cause("service/in-the-way", "move that file elsewhere if you do not need it, then run the "+
		"command again")
	ProgramMisplaced = cause("service/program",
		`install the binary with "install -m 0755 agent /usr/local/bin/agent", and run it from there`)
	KeyExists = cause("owner/key-exists", "[if] to create another key, specify a different file with --key")
)
