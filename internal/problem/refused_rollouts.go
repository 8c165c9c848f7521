package problem

// Why settings, an upgrade, a reboot or a signed order do not roll.
var (
	PackageDamaged = cause("package/damaged", "copy or download the file again")
	PackageForeign = cause("package/foreign", "name a file muster_VERSION_ARCH.deb, as `make deb` writes it")
	PackageTooOld  = cause("package/no-rollouts",
		"change to or from that version with `apt install ./FILE.deb`, one board at a time")
	UpgradeArchitecture = cause("upgrade/architecture", "take muster_{VERSION}_{ARCH}.deb")
	UpgradeSkips        = cause("upgrade/skips", "upgrade all boards to a version with etcd 3.{MINOR} first")
	UpgradeNoWayBack    = cause("upgrade/no-way-back",
		"add --from muster_{VERSION}_{ARCH}.deb\nthe board keeps its package from then on")
	UpgradeInterrupted = cause("upgrade/dpkg",
		"run `dpkg --configure --pending`\n`dpkg --audit` says what else is needed")
	UpgradeNoPackage = cause("upgrade/no-package",
		"replace the binary, then run `agent service install`\nthen run `agent service restart`")
	UpgradeRestartFirst = cause("upgrade/restart-first", "let it restart first, with `agent service restart`")
	UpgradeGoesBack     = cause("upgrade/downgrade",
		"as long as a member still has the older etcd, `apt install --allow-downgrades ./FILE.deb` goes back")
	UpgradeMasked     = cause("upgrade/masked", "run `systemctl unmask muster`")
	UpgradeUnattended = cause("upgrade/unattended",
		"remove that pattern from /etc/apt/apt.conf.d, or add the line Unattended-Upgrade::Package-Blacklist { "+
			"\"muster$\"; }; there")
	UpgradeNoRoom = cause("upgrade/no-room",
		"free some space, for example with `apt clean`\nor with `journalctl --vacuum-size=50M`")
	UpgradeTwice      = cause("upgrade/twice", "wait for that command, or stop it")
	PackageIncomplete = cause("package/incomplete", "run the command again once the file is complete")
	UpgradeNoExec     = cause("upgrade/noexec", "mount it without noexec, or upgrade with apt")
	RunAgain          = cause("order/again", "run the command again")
	UpgradeUnderWay   = cause("upgrade/under-way", "wait for its end\n`journalctl -u {UNIT}` shows how far it is")
	UpgradeNotTaken   = cause("upgrade/not-taken",
		"nothing was installed, and `agent rollout` shows the state\na failed version can be tried again after "+
			"`agent rollout resume`")
	OrderEnded   = cause("signed/ended", "no further board follows this order")
	OrderDamaged = cause("signed/damaged",
		"no board was changed\ncopy the file again, or make it anew with \"agent rollout sign\"")
	NoEarlierSettings = cause("settings/no-earlier",
		"the boards run with their profile files\n\"agent profile apply FILE\" changes that")
	RebootAlone    = cause("reboot/no-fleet", "there is no turn to wait for\nuse \"systemctl reboot\"")
	RebootOldAgent = cause("reboot/older-agent",
		"\"agent status\" says why\nafter an upgrade, \"agent service restart\" starts the new version")
	RebootNotTaken = cause("reboot/not-taken",
		"\"agent rollout\" shows the state\n\"agent rollout resume\" allows reboots again after a cancellation\n"+
			"\"systemctl stop muster-reboot\" ends an automatic reboot that waits")
	RolloutUnchanged = cause("rollout/refused", `nothing was changed; "agent rollout" shows the state`)
	NoBoardChanged   = cause("rollout/no-board-changed", "no board was changed")
	RolloutNoQuorum  = cause("rollout/no-quorum",
		"`agent status` says why\n`agent join --profile FILE` still changes this board's settings")
	RolloutUnderWay = cause("rollout/under-way",
		"wait for it with `agent rollout --watch`\nor stop it with `agent rollout cancel`")
	RolloutUnsupported = cause("rollout/unsupported", "upgrade it with apt first")
	JoinEachBoard      = cause("settings/by-hand", "[chosen] run \"agent join --profile FILE\" on each board")
	ResumeRepeated     = cause("resume/repeated", "nothing was changed; to pass over that board too, run the command again")
	HolderGoesBack     = cause("resume/going-back",
		"`agent rollout cancel` lets the boards that have not begun keep version {VERSION}")
	HolderFinishes   = cause("resume/finishing", "run the command again afterwards")
	HolderAtWork     = cause("resume/at-work", "`agent rollout cancel` stops the change")
	HolderMayRestart = cause("resume/restarting",
		"the rollout counts as halted after {TIME} without it\n`agent rollout cancel` stops the change now")
	SettingsTooLong = cause("settings/too-long", "shorten the lists of seeds and boards")
	OrderRepeated   = cause("signed/repeated",
		"`agent rollout` shows how far it is\n`agent rollout sign` makes a new one")
	OrderFailedBefore = cause("signed/failed",
		"sign a corrected version, or allow this one again with `agent rollout resume`")
	SerialTooLow = cause("signed/serial",
		"sign a new order, with a --serial above {SERIAL} if the clock is behind")
)

// Why a board waits for its turn.
var (
	AwaitsHealthyVoters = cause("rollout/voters-unwell", "it continues when all voters are healthy again\n"+
		"if a voter does not recover, repair its board, or add a board that can replace it")
	AwaitsThirdVoter = cause("rollout/two-voters", "add a board to the fleet, so that there are three voters")
	AwaitsQuota      = cause("rollout/quota", "`agent profile apply FILE` gives all boards one quota")
	RolloutSaysWhy   = cause("see/rollout", "[there] `agent rollout` there says why")
	AwaitsRoom       = cause("rollout/database-full", "`agent status` names the remedies\n"+
		"before you raise the quota, stop this rollout with `agent rollout cancel`")
)

// Objections to the value of one key.
var (
	KeepClusterName = cause("objection/cluster", "set it to {VALUE} as on this board")
	KeepFixedValue  = cause("objection/fixed", "[chosen] set it to {VALUE} as on this board; to change it, run "+
		"`agent join --profile FILE` on each board")
	KeyTooNew      = cause("objection/older-version", "upgrade all boards first, or leave the key out")
	QuotaBelowData = cause("objection/quota", "choose a larger quota, or delete keys first with "+
		"`agent delete --compact PREFIX`")
	SeatsLeftEmpty = cause("objection/never-vote", "name fewer boards, or lower `voters`")
	ValueFlawed    = cause("objection/flaw", "choose {VALUE}")
	TimingStep     = cause("objection/timing", "apply `heartbeat: {HEARTBEAT}` with `election: {ELECTION}` first")
)
