package problem

// A resumable operation that has stopped halfway.
var (
	OperationUnfinished = warning(Kind{ID: "order/unfinished", Grade: Broken, Common: true,
		Brief: "an operation did not finish",
		Meaning: "a restore, a deletion or an access change was interrupted: see [Interrupted " +
			"commands](../operate/troubleshooting.md#an-interrupted-command)",
		Remedy: "[if or] to leave the operation unfinished and clear this warning, run `agent salvage --dismiss " +
			"{OPERATION}`"})
	ResumeRestore = cause("order/resume-restore",
		"[there] on {BOARD}, `agent restore --resume {OPERATION}` finishes the restore without overwriting what clients "+
			"have written since")
	RestoreOtherFleet = cause("order/restore-other-fleet", "check that you have named the right snapshot and the "+
		"right fleet\n[if] if you do want the other fleet's keys in this cluster, repeat the command with --other-fleet")
	ResumeDeletion = cause("order/resume-deletion",
		"[if there] on {BOARD}, `agent delete --resume {OPERATION}` deletes the remaining keys, except those that clients "+
			"have written since. Run it only if the deletion was intended")
	RestoreNeedsRoom = cause("order/restore-needs-room", "the restore continues once the database has space. The "+
		"boards compact the history automatically, unless the profile sets `heal.space: order` (then compact "+
		"and defragment the database yourself)\n[if] if clients have filled the database, stop them and delete "+
		"keys with `agent delete PREFIX` in another terminal (you can get the keys back only from an earlier "+
		"snapshot)")
	OperationAwaitsBoard = cause("order/board-gone", "[if power] power on {BOARD}. It may finish the operation "+
		"automatically if you started it from another computer. Otherwise `agent status` shows how to finish it")
	// A plain repetition of these two would undo the later writes of clients.
	CompareRestore = cause("order/compare-restore", "repeat the restore command with --check to see which keys still "+
		"differ, including those that clients have written since. Repeat it with --missing to restore only missing "+
		"keys, without overwriting any")
	CountDeletion = cause("order/count-deletion", "repeat the delete command with --check to count the remaining "+
		"keys, including those that clients have written since. If you need none of them, repeat it without --check")
	NewOperation    = cause("order/new", "running the same command again will start a new operation")
	RepeatOperation = cause("order/repeat", "run `agent {COMMAND}` again, on any board")

	EjectUnfinished = warning(Kind{ID: "eject/unfinished", Grade: Broken,
		Brief:   "the handover of a member to standalone etcd (eject) did not finish",
		Meaning: "`agent eject` was started on this board but did not finish, and may have disabled the service",
		Remedy: "on the same board, `agent eject --out {DIR}` finishes the handover to standalone etcd\n[if or " +
			"console] to keep the agent instead, run `agent join --profile FILE` there"})
	EjectedDown = warning(Kind{ID: "eject/down", Grade: Broken, Common: true,
		Brief:   "a member that was being handed to standalone etcd is down",
		Meaning: "`agent eject` stopped a voter's agent, and no standalone etcd has taken over its member",
		Remedy: "[there] run `agent status` on {BOARD} to check whether the handover (eject) finished. If it did, " +
			"start the standalone etcd on that board"})

	ResumeRefused   = refusal("resume")
	NothingToResume = cause("order/none", "run `agent status` to see each unfinished operation, the board it ran on, "+
		"and how to finish it")
)
