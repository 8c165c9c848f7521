package problem

// Why settings, an upgrade, a reboot or a signed request cannot be rolled out.
var (
	PackageDamaged = cause("package/damaged", "copy or download the file again")
	PackageForeign = cause("package/foreign", "specify a Muster package, named muster_VERSION_ARCH.deb, as built by "+
		"`make deb`")
	PackageTooOld = cause("package/too-old", "use a package of 0.6.0 or later\n"+
		"[if] if boards still run an older version, see docs/operate/upgrading.md for the two ways to upgrade them")
	UpgradeArchitecture = cause("upgrade/architecture", "use muster_{VERSION}_{ARCH}.deb instead")
	UpgradeSkips        = cause("upgrade/skips", "upgrade all boards to a version with etcd 3.{MINOR} first")
	UpgradeNoWayBack    = cause("upgrade/no-way-back",
		"add --from muster_{VERSION}_{ARCH}.deb so that the board can roll back to that package if the upgrade "+
			"fails\nthe board keeps a copy of its package from then on")
	UpgradeInterrupted = cause("upgrade/dpkg",
		"run `dpkg --configure --pending` to finish that installation\nrun `dpkg --audit` to see whether anything "+
			"else needs fixing")
	UpgradeNoPackage = cause("upgrade/no-package",
		"[if] to upgrade without a package, replace the binary with the new one, then run `agent service "+
			"install`\n[if] then run `agent service restart`")
	UpgradeRestartFirst = cause("upgrade/restart-first", "first restart the agent with `agent service restart`")
	UpgradeGoesBack     = cause("upgrade/downgrade",
		"as long as at least one member still runs the older etcd, you can downgrade with `apt install "+
			"--allow-downgrades ./FILE.deb`")
	UpgradeMasked     = cause("upgrade/masked", "run `systemctl unmask muster`, then repeat the upgrade")
	UpgradeUnattended = cause("upgrade/unattended",
		"remove that pattern from /etc/apt/apt.conf.d, or add the line Unattended-Upgrade::Package-Blacklist { "+
			"\"muster$\"; }; there")
	UpgradeNoRoom = cause("upgrade/no-room",
		"free up disk space, for example with `apt clean`\n[or] or with `journalctl --vacuum-size=50M`")
	UpgradeTwice      = cause("upgrade/twice", "wait for that command to finish, or stop it")
	PackageIncomplete = cause("package/incomplete", "run the command again once the file is complete")
	UpgradeNoExec     = cause("upgrade/noexec", "mount that file system without noexec, or upgrade with apt")
	RunAgain          = cause("order/again", "run the command again")
	UpgradeUnderWay   = cause("upgrade/under-way", "wait for that upgrade to finish\nrun `journalctl -u {UNIT}` to "+
		"see its progress")
	UpgradeNotTaken = cause("upgrade/not-taken",
		"nothing was installed. Run `agent rollout` to see the rollout status\n[if] to retry a version that has "+
			"failed, first run `agent rollout resume`")
	SignedEnded   = cause("signed/ended", "the rollout has stopped, and will not continue on the remaining boards")
	SignedDamaged = cause("signed/damaged",
		"no board was changed\n[if] copy the rollout file again, or create a new one with \"agent rollout sign\"")
	NoEarlierSettings = cause("settings/no-earlier",
		"the boards are using the settings in their own profile files\n[if] to change the settings, run \"agent "+
			`profile set KEY=VALUE"`)
	SettingsCompleted = cause("settings/completed",
		`[if] to restore the previous settings, run "agent profile back"`)
	RebootAlone = cause("reboot/no-fleet", "[if] the agent cannot coordinate the reboot with other boards. If the "+
		"board should be in a fleet, run \"agent status\" to see what is wrong\n[if] to reboot without checking the "+
		"cluster's quorum, use "+
		`"systemctl reboot"`)
	RebootNotTaken = cause("reboot/not-taken",
		"run \"agent rollout\" to see the rollout status\n[if] if reboots were cancelled, allow them again with "+
			"\"agent rollout resume\"\n[if] if an automatic reboot is pending, stop it with \"systemctl stop "+
			"muster-reboot\"")
	RolloutUnchanged = cause("rollout/refused", `nothing was changed. Run "agent rollout" to see the rollout status`)
	NoBoardChanged   = cause("rollout/no-board-changed", "no board was changed")
	RolloutNoQuorum  = cause("rollout/no-quorum",
		"run `agent status` to see why\nyou can still change the board's own settings with `agent join --profile FILE`")
	RolloutUnderWay = cause("rollout/under-way",
		"wait for that rollout to finish with `agent rollout --watch`\n[or] or stop it with `agent rollout cancel`")
	AddAfterRollout = cause("rollout/add-after", `add the board when "agent rollout" shows that the change has finished `+
		"or was rolled back")
	ResumeRepeated = cause("resume/repeated", "nothing was changed. To skip that board too, run the command again")
	HolderGoesBack = cause("resume/going-back",
		"[if] to keep version {VERSION} on the boards that have not started to roll back, run `agent rollout cancel`")
	HolderFinishes   = cause("resume/finishing", "run the command again when the board has finished")
	HolderAtWork     = cause("resume/at-work", "[if] to stop the rollout, run `agent rollout cancel`")
	HolderMayRestart = cause("resume/restarting",
		"wait for that board to come back. Once it has been offline for {TIME}, you can skip it by running the "+
			"command again\n[if or] to stop the rollout now, run `agent rollout cancel`")
	SettingsTooLong = cause("settings/too-long", "shorten the lists of seeds and boards in the profile")
	SignedRepeated  = cause("signed/repeated",
		"run `agent rollout` to see its progress\n[if] to repeat the rollout, create a new rollout file with `agent "+
			"rollout sign`")
	SignedFailedBefore = cause("signed/failed",
		"[if] upgrade to a fixed version instead, or run `agent rollout resume` to allow this version again")
	SerialTooLow = cause("signed/serial",
		"sign the upgrade or reboot again. The serial number comes from the signing computer's clock, so if that "+
			"clock is behind, correct it or sign a rollout file with a --serial above {SERIAL}")
)

// Why a board waits to begin its change.
var (
	AwaitsHealthyVoters = cause("rollout/voters-unwell", "the rollout continues when all voters are healthy again\n"+
		"[if] if a voter does not recover, repair its board, or add a board that can replace it")
	AwaitsThirdVoter = cause("rollout/two-voters", "add a board to the fleet, so that there are three voters")
	AwaitsQuota      = cause("rollout/quota", "set the same quota on all boards with `agent profile set "+
		"etcd.quota=SIZE`\n[or there] a rollout waits while a voter is missing. In that case, correct the quota on "+
		"that board with `agent join --profile FILE`")
	RolloutSaysWhy = cause("see/rollout", "[there] check that board's `agent rollout` to see why")
	AwaitsRoom     = cause("rollout/database-full", "run `agent status` to see how to free up database space\n[if] "+
		"if you want to raise the quota, first stop this rollout with `agent rollout cancel`")
)

// Objections to the value of one key.
var (
	KeepClusterName = cause("objection/cluster", "set it to {VALUE}, the value that the reporting board uses")
	KeepFixedValue  = cause("objection/fixed", "[if chosen] to apply the other settings, set this key back to its "+
		"current value, {VALUE}. To change the key itself, copy the profile to the boards, and run "+
		"`agent join --profile FILE` on each board")
	KeyTooNew    = cause("objection/older-version", "upgrade all boards first, or leave the key out")
	KeyNeedsJoin = cause("objection/needs-join", "[chosen] change the key in a copy of the profile, and run "+
		"`agent join --profile FILE` with it on each board that needs the new value")
	SecretNeedsRotate = cause("objection/secret", "[if] to replace the fleet's secret, run `agent rotate`")
	NameOtherKeys     = cause("objection/unnamed", "add each of these keys to the command as KEY=VALUE, with the "+
		"value that all boards should have")
	QuotaBelowData = cause("objection/quota", "[if] choose a larger quota, or delete keys first with "+
		"`agent delete --compact PREFIX`")
	SeatsLeftEmpty = cause("objection/never-vote", "list fewer boards under `never_vote`, or lower `voters`")
	ValueFlawed    = cause("objection/flaw", "choose {VALUE}")
	TimingStep     = cause("objection/timing", "change the timing in steps: first run `agent profile set "+
		"etcd.heartbeat={HEARTBEAT} etcd.election={ELECTION}`. When that rollout has finished, try your values again")
)
