package problem

// Problems of a board's disk and directories.
var (
	DiskMemory = warning(Kind{ID: "disk/memory", Grade: Broken,
		Brief:   "{BOARD} would lose all its data in a power cut",
		Meaning: "this board's data is stored in RAM instead of on a disk"})
	DiskFixed = warning(Kind{ID: "disk/fixed", Grade: Weak,
		Brief: "{BOARD}'s data cannot be moved to the archive",
		Meaning: "this board's data cannot be moved to the archive, because its directory is a mount point or a " +
			"symbolic link",
		Remedy: MakeDirectoryPlain.Advice})
	MakeDirectoryPlain = cause("disk/fixed", "stop the agent, replace the mount point or link with an ordinary "+
		"directory that has the same contents, and start the agent. To keep the data on another disk, first copy "+
		"the whole state directory (normally /var/lib/muster) to that disk while the agent is stopped, and then mount "+
		"the disk on the state directory itself")
	DiskReplaced = warning(Kind{ID: "disk/replaced", Grade: Broken,
		Brief: "{BOARD}'s state directory was moved while the agent was running",
		Meaning: "the state directory was moved or deleted while the agent was running, so the latest writes will be " +
			"missing after a restart",
		Remedy: "[if repair] if the original directory was deleted, first save the data to another disk with `agent " +
			"snapshot save FILE`\n[discard console] stop the agent, replace the etcd folder in {PATH} with the one " +
			"from the original directory, and start the agent"})
	DiskErrors = warning(Kind{ID: "disk/errors", Grade: Weak,
		Brief:   "{BOARD}'s disk has errors",
		Meaning: "the kernel found errors in the file system that stores this board's data",
		Remedy: "run a file system check (fsck) at boot, which clears this warning. " +
			"Replace the SD card if the errors come back"})
	DiskLow = warning(Kind{ID: "disk/low", Grade: Weak,
		Brief: "{BOARD}'s disk is running out of space",
		Meaning: "the disk that stores this board's data is running out of space. The grade becomes broken shortly " +
			"before etcd lacks room to work; see [Disk space](../operate/troubleshooting.md#a-disk-is-full-or-failing)",
		Remedy: "[space] free up disk space on that board, but do not delete etcd's own files"})
	DiskNearlyFull = cause("disk/nearly-full", DiskLow.Remedy).graded(Broken)
	DiskFull       = warning(Kind{ID: "disk/full", Grade: Broken,
		Brief:   "{BOARD}'s disk is full",
		Meaning: "this board's disk is full, although the board has not had to stop yet",
		Remedy:  NoBlocks.Advice})
	DiskReadOnly = warning(Kind{ID: "disk/read-only", Grade: Broken,
		Brief:   "{BOARD}'s disk is read-only or failing",
		Meaning: "this board's disk is read-only or failing, although the board has not had to stop yet",
		Remedy:  FoundReadOnly.Remedy})
	DiskSlow = warning(Kind{ID: "disk/slow", Grade: Weak,
		Brief:   "{BOARD}'s disk is slow",
		Meaning: "this board's disk slows the whole fleet down",
		Remedy:  "a slow disk delays writes to the cluster. Use a faster SD card or disk"})
	DiskOfPeer = warning(Kind{ID: "disk/peer", Grade: Broken, Common: true,
		Brief:   "another board cannot write to its disk",
		Meaning: "another board's disk is full, read-only or unresponsive",
		Remedy:  "[there] check that board's `agent status` to see how to fix it"})
	DiskRolledBack = warning(Kind{ID: "disk/older", Grade: Broken,
		Brief:   "acknowledged writes are lost",
		Meaning: "acknowledged writes may be lost, because a disk has older data than other boards last saw on it",
		Remedy: "put the newer disk back if you have it. No other board has the data, so the later writes are " +
			"otherwise lost"})
	DiskReverted = warning(Kind{ID: "disk/reverted", Grade: Weak,
		Brief: "{BOARD}'s disk has lost writes",
		Meaning: "this board started with older data than other boards last saw on it. The warning clears after a " +
			"day, or when the agent restarts",
		Remedy: "[if] unless you restored an old disk image, the likely cause is a worn SD card that loses writes in " +
			"a power cut\n[repair] replace the SD card while the other voters are healthy"})
	RunDirectoryFull = warning(Kind{ID: "disk/run", Grade: Weak,
		Brief:   "{BOARD}'s runtime directory is full",
		Meaning: "`/run` is full",
		Remedy:  "find the program that has filled that file system, and delete the files that it does not need"})
	ArchiveLarge = warning(Kind{ID: "archive", Grade: Weak,
		Brief:   "archived etcd data uses too much disk space",
		Meaning: "archived etcd data uses too much disk space",
		Remedy: "[discard] review the entries in {DIRECTORY} ({ENTRIES}), and delete those you do not need. Muster " +
			"keeps them because they may contain the only copy of some writes"})
)

const spareEtcdsFiles = ". Do not delete etcd's own files. The board then resumes automatically"

// What a full disk lacks.
var (
	NoBlocks = cause("disk/no-blocks", "[space] free up disk space. Space reserved for root does not count, and a "+
		"deleted file still uses space while a program has it open"+spareEtcdsFiles)
	NoInodes = cause("disk/no-inodes", "[if] the disk has too many files, so delete some, however small. To find the "+
		"directories with the most files, run `du --inodes -xS -t 5000 MOUNT` as root (MOUNT is usually /)"+spareEtcdsFiles)
	OverDiskQuota = cause("disk/quota", "raise the disk quota of the agent's user or of its state directory"+
		spareEtcdsFiles)
	OverFileSize = cause("disk/file-size", "remove the agent's file size limit (LimitFSIZE in systemd, ulimit -f in "+
		"a shell), then stop and start the agent")
)
