package problem

const (
	seeHalts       = ": see [Rollouts](../operate/changes.md#when-a-rollout-halts)"
	resumeOrCancel = "run `agent rollout resume` to release the rollout lock and continue with the next board\n[or] " +
		"or run `agent rollout cancel` to release the lock and stop the rollout"
	lookAtBoard = "[if] check {BOARD}. The rollout continues automatically if the board comes back healthy. Otherwise "
)

// Problems of rollouts.
var (
	RolloutHalted = warning(Kind{ID: "rollout/halted", Grade: Broken, Scope: OfCluster,
		Brief:   "a rollout is halted",
		Meaning: "a rollout is halted, and no more boards are changed until you act" + seeHalts})
	LockStuck        = cause("rollout/lock", resumeOrCancel)
	HolderGone       = cause("rollout/holder-gone", lookAtBoard+resumeOrCancel)
	UpgradeLostBoard = cause("rollout/board-lost", lookAtBoard+"run `agent rollout resume` to continue with the next "+
		"board\n[or] or run `agent rollout cancel` to stop the rollout")
	ForgetLostBoard = cause("rollout/forget", "[last-resort] if the board is permanently lost, run `agent forget "+
		"{BOARD}` so that it no longer blocks this rollout or later ones")
	LockHeldLong = cause("rollout/lock-held-long", "[there] run `agent rollout` on {BOARD} to see why")
	// To cancel would take back a change that works. To upgrade only the leader would pass the leadership on.
	RolloutNotEnded = cause("rollout/not-ended", "[if] the leader completes the rollout once all voters are healthy. "+
		"Run `agent status` to see which are not\n[if chosen] if all voters are healthy, run `agent upgrade "+
		"FILE.deb` on every voter")
	NoBoardBegins = cause("rollout/none-begins", "[if there] run `agent rollout` on {BOARDS} to see what is blocking "+
		"the rollout. It continues automatically once that is fixed\n[if] to stop the rollout, run `agent rollout "+
		"cancel`")

	RolloutConfirm = warning(Kind{ID: "rollout/confirm", Grade: Weak, Scope: OfCluster,
		Brief:   "an upgrade is waiting for your confirmation",
		Meaning: "an upgrade is waiting for your confirmation, and no more boards are changed until then" + seeHalts})
	ConfirmUpgrade = cause("rollout/last-of-minor", "run `agent rollout confirm` to save a snapshot and continue the upgrade")

	RolloutFailed = warning(Kind{ID: "rollout/failed", Grade: Weak, Scope: OfCluster,
		Brief:   "a change failed and was rolled back",
		Meaning: "an upgrade or a settings change failed and was rolled back",
		Remedy: "run `agent doctor` to see why\n[if] roll out a corrected change, or clear this warning with `agent " +
			"rollout resume`"})
	NotTaken       = cause("rollout/not-taken", "the change will not be applied to any more boards")
	SettingsFailed = cause("rollout/settings-failed", "roll out corrected settings, for example with `agent profile "+
		"set KEY=VALUE`\n[if or] to keep the current settings instead, clear this warning with `agent rollout resume`")
	SettingsDoubted = cause("rollout/settings-doubted", "[if] if {BOARD} had a power, network or disk problem, fix "+
		"that. Otherwise correct the settings\n[if] then roll them out again, for example with `agent profile set "+
		"KEY=VALUE`\n[if or] to keep the current settings instead, clear this warning with `agent rollout resume`")
	PackageFailed = cause("rollout/package-failed", "[if] upgrade to a fixed version, or run `agent rollout resume` "+
		"to clear this warning and allow this version again")

	RolloutDeclined = warning(Kind{ID: "rollout/declined", Grade: Weak, Brief: lacksSettings,
		Meaning: "the fleet's settings failed only on this board",
		Remedy:  "fix that problem, then run `agent rollout resume` to try the settings again"})
	NoWayBack = cause("rollout/no-way-back", "apply settings that work on all boards with `agent profile apply FILE`")

	RolloutKept = warning(Kind{ID: "rollout/kept", Grade: Weak,
		Brief: "{BOARD} runs a version that failed on another board",
		Meaning: "this board runs a version that failed on another board, and is outside its [rollback " +
			"window](../operate/upgrading.md#probation)",
		Remedy: "[if] to roll back, run `agent upgrade /var/lib/muster-upgrade/muster_{VERSION}.deb`"})
	RolloutUnable = warning(Kind{ID: "rollout/unable", Grade: Weak,
		Brief: "{BOARD} cannot carry out a signed upgrade or reboot",
		Meaning: "this board cannot carry out a signed upgrade or reboot, and the other boards continue without it: " +
			"see [Signed upgrades](../operate/upgrading.md#a-board-that-cannot-follow)"})
)
