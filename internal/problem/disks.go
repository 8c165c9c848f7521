package problem

// Problems of a board's disk and directories.
var (
	DiskMemory = warning(Kind{ID: "disk/memory", Grade: Broken,
		Brief:   "a power cut takes all data of this board",
		Meaning: "this board's data is in memory"})
	DiskFixed = warning(Kind{ID: "disk/fixed", Grade: Weak,
		Brief:   "this board's data cannot be archived",
		Meaning: "this board's data cannot be archived, because its directory is a mount or a link",
		Remedy:  MakeDirectoryPlain.Advice})
	MakeDirectoryPlain = cause("disk/fixed", "stop the agent, make it a plain directory of the state directory, with "+
		"what it holds, and start the agent; to have all of the state on another disk, mount that at the state "+
		"directory itself")
	DiskReplaced = warning(Kind{ID: "disk/replaced", Grade: Broken,
		Brief:   "this board's state directory was moved while it ran",
		Meaning: "the state directory was moved or deleted while the agent ran, so its next start lacks the latest writes",
		Remedy: "[repair] if the former directory is deleted, first run `agent snapshot save FILE` with a file on " +
			"another disk\n[discard console] stop the agent, replace the folder etcd in {PATH} with that of the former " +
			"directory, and start the agent"})
	DiskErrors = warning(Kind{ID: "disk/errors", Grade: Weak,
		Brief:   "this board's disk has errors",
		Meaning: "the kernel found errors in the file system of this board's data",
		Remedy:  "check it at boot (fsck), which ends this warning, and replace the card if they come back"})
	DiskSlow = warning(Kind{ID: "disk/slow", Grade: Weak,
		Brief:   "this board's disk is slow",
		Meaning: "this board's disk slows the whole fleet down",
		Remedy:  "writes to the cluster wait for such disks, and a better card helps"})
	DiskOfPeer = warning(Kind{ID: "disk/peer", Grade: Broken,
		Brief:   "the disk of another board takes no writes",
		Meaning: "the disk of another board is full, read-only or hangs",
		Remedy:  "[there] `agent status` there says what helps"})
	DiskRolledBack = warning(Kind{ID: "disk/older", Grade: Broken,
		Brief:   "acknowledged writes are lost",
		Meaning: "acknowledged writes may be lost: a disk is older than what others remember",
		Remedy:  "no other board holds its data, so what was written since is lost unless the newer disk is put back"})
	DiskReverted = warning(Kind{ID: "disk/reverted", Grade: Weak,
		Brief:   "this board's disk has lost writes",
		Meaning: "this board started with older data than other boards remember; ends after a day, or when the agent restarts",
		Remedy: "unless you put an old image back, the likely cause is a worn SD card that loses writes when the power " +
			"goes off\n[repair] replace the card while the other voters are healthy"})
	RunDirectoryFull = warning(Kind{ID: "disk/run", Grade: Weak,
		Brief:   "this board's run directory is full",
		Meaning: "`/run` is full",
		Remedy:  "delete what another program has piled up there"})
	ArchiveLarge = warning(Kind{ID: "archive", Grade: Weak,
		Brief:   "the archive takes too much of the disk",
		Meaning: "the archive fills the disk",
		Remedy: "[discard] look at {DIRECTORY} ({ENTRIES}), and remove what you do not need; Muster keeps these " +
			"entries because they may hold the only copy of some writes"})
)

const spareEtcdsFiles = "; leave etcd's own files alone; the board continues automatically"

// What a full disk lacks.
var (
	NoBlocks = cause("disk/no-blocks", "[space] make room on the disk: blocks reserved for root do not count, and "+
		"a deleted file takes room until the program that has it open ends"+spareEtcdsFiles)
	NoInodes = cause("disk/no-inodes", "it holds too many files, whatever their size: delete some; as root, "+
		"`du --inodes -xS -t 5000 MOUNT` lists the directories with the most (MOUNT is usually /)"+spareEtcdsFiles)
	OverDiskQuota = cause("disk/quota", "raise the disk quota of the agent's user or of its state directory"+
		spareEtcdsFiles)
	OverFileSize = cause("disk/file-size", "lift the agent's file size limit (LimitFSIZE in systemd, ulimit -f in a "+
		"shell), then stop and start the agent")
)
