package problem

const (
	seeHalts       = ": see [Rollouts](../operate/changes.md#when-a-rollout-halts)"
	resumeOrCancel = "`agent rollout resume` frees the lock and lets the next board go\n`agent rollout cancel` " +
		"frees it and stops the change"
	lookAtBoard = "look at {BOARD}; the rollout goes on by itself if it returns healthy; otherwise "
)

// Problems of rollouts.
var (
	RolloutHalted = warning(Kind{ID: "rollout/halted", Grade: Broken, Scope: OfCluster,
		Brief:   "a rollout is halted",
		Meaning: "nothing more rolls until you act" + seeHalts})
	LockStuck        = cause("rollout/lock", resumeOrCancel)
	HolderGone       = cause("rollout/holder-gone", lookAtBoard+resumeOrCancel)
	UpgradeLostBoard = cause("rollout/board-lost", lookAtBoard+"`agent rollout resume` lets the next board go\n"+
		"`agent rollout cancel` stops the change")
	ForgetLostBoard = cause("rollout/forget", "[last-resort] if it is gone for good, `agent forget {BOARD}` lets the rollout "+
		"continue, and keeps that board from halting another")
	LockHeldLong = cause("rollout/lock-held-long", "[there] `agent rollout` on {BOARD} says why")
	// To cancel would take back a change that works. To upgrade only the leader would pass the leadership on.
	RolloutNotEnded = cause("rollout/not-ended", "the leader's agent ends the rollout once all voters are healthy; "+
		"`agent status` names those that are not\n[chosen] if all are, run `agent upgrade FILE.deb` on every voter")
	NoBoardBegins = cause("rollout/none-begins", "[there] `agent rollout` on {BOARDS} says why no board begins; "+
		"the rollout goes on by itself once that is mended\n`agent rollout cancel` stops the change")

	RolloutConfirm = warning(Kind{ID: "rollout/confirm", Grade: Weak, Scope: OfCluster,
		Brief:   "an upgrade waits for confirmation",
		Meaning: "an upgrade waits for your confirmation, and nothing more rolls until then" + seeHalts})
	ConfirmUpgrade = cause("rollout/last-of-minor", "`agent rollout confirm` saves a snapshot and lets it go on")

	RolloutFailed = warning(Kind{ID: "rollout/failed", Grade: Weak, Scope: OfCluster,
		Brief:   "a change was taken back",
		Meaning: "a change was taken back",
		Remedy:  "`agent doctor` says why\norder a corrected change, or clear this with `agent rollout resume`"})
	NotTaken       = cause("rollout/not-taken", "no other board takes it")
	SettingsFailed = cause("rollout/settings-failed", "correct the file and run `agent profile apply FILE` again\n"+
		"or clear this report with `agent rollout resume`")
	SettingsDoubted = cause("rollout/settings-doubted", "if the power, network or disk of {BOARD} was at fault, "+
		"mend that, else correct the file\nthen run `agent profile apply FILE` again\nor clear this report with "+
		"`agent rollout resume`")
	PackageFailed = cause("rollout/package-failed", "install a corrected version, or run `agent rollout resume`, which "+
		"clears this report and allows this version again")

	RolloutDeclined = warning(Kind{ID: "rollout/declined", Grade: Weak, Brief: lacksSettings,
		Meaning: "the fleet's settings failed on this board alone",
		Remedy:  "fix that, and `agent rollout resume` tries again"})
	NoWayBack = cause("rollout/no-way-back", "`agent profile apply FILE` gives all boards values that work")

	RolloutKept = warning(Kind{ID: "rollout/kept", Grade: Weak,
		Brief: "this board runs a version that has failed",
		Meaning: "this board runs a version that has failed elsewhere, and is not on " +
			"[probation](../operate/upgrading.md#probation)",
		Remedy: "`agent upgrade /var/lib/muster-upgrade/muster_{VERSION}.deb` goes back"})
	RolloutUnable = warning(Kind{ID: "rollout/unable", Grade: Weak,
		Brief: "this board cannot follow a signed order",
		Meaning: "this board cannot follow a signed order, and the others do not wait for it: see " +
			"[Signed orders](../operate/upgrading.md#a-board-that-cannot-follow)"})
)
