package problem

// An order of several steps that has stopped halfway.
var (
	OrderUnfinished = warning(Kind{ID: "order/unfinished", Grade: Broken,
		Brief: "an order is unfinished",
		Meaning: "a restore, a deletion or a change of access stopped halfway: see " +
			"[Interrupted commands](../operate/interrupted.md)",
		Remedy: "to leave it as it is, run `agent salvage --dismiss {ORDER}`"})
	ResumeRestore = cause("order/resume-restore",
		"[there] on {BOARD}, `agent restore --resume {ORDER}` finishes it and spares what clients have written "+
			"since")
	ResumeDeletion = cause("order/resume-deletion",
		"[there] on {BOARD}, `agent delete --resume {ORDER}` deletes the remaining keys too, except those that "+
			"clients have written since, so run it only if the deletion was intended")
	RestoreNeedsRoom = cause("order/restore-needs-room", "it continues once there is room, and the boards drop history "+
		"by themselves\nif clients have filled the database, stop them and delete keys in another terminal "+
		"(`agent delete PREFIX`; only a snapshot from before can undo that)")
	OrderAwaitsBoard = cause("order/board-gone", "[power] switch {BOARD} on: it may finish a laptop's order by "+
		"itself, else `agent status` says how")
	// A plain repetition of these two would undo the later writes of clients.
	CompareRestore = cause("order/compare-restore", "its command with --check shows which keys still differ, including "+
		"those that clients have written since, and with --missing brings back absent keys and overwrites none")
	CountDeletion = cause("order/count-deletion", "its command with --check counts the keys that are left, including "+
		"those that clients have written since; if none of them is needed, run it again")
	NewOrder    = cause("order/new", "from now on the same command gives a new order")
	RepeatOrder = cause("order/repeat", "run `agent {COMMAND}` again, on any board")

	EjectUnfinished = warning(Kind{ID: "eject/unfinished", Grade: Broken,
		Brief:   "an eject is unfinished",
		Meaning: "`agent eject` has begun on this board, and may have disabled the service",
		Remedy:  "on that board, `agent eject --out {DIR}` finishes it\n" + "[console] to keep the agent instead, run `agent join --profile FILE` there"})
	EjectedDown = warning(Kind{ID: "eject/down", Grade: Broken,
		Brief:   "an ejected member is down",
		Meaning: "the agent of a voter has ended for `agent eject`, and no stock etcd runs its member",
		Remedy: "[there] on {BOARD}, `agent status` says whether the eject is unfinished; if it is not, start the " +
			"stock etcd there"})

	ResumeRefused   = refusal("resume")
	NothingToResume = cause("order/none", "`agent status` names each unfinished order, its board, and how to finish it")
)
