package problem

// Problems of snapshots and their copies.
var (
	SnapshotFailed = warning(Kind{ID: "snapshot", Grade: Weak,
		Brief:   "the last snapshot failed or does not match a voter's data",
		Meaning: "the last scheduled snapshot failed, or a voter's data does not match the snapshot",
		Remedy:  "run `agent snapshot save` to try again"})
	VotersDiffer = cause("snapshot/differs", "compare the members' data with `agent etcdctl endpoint hashkv "+
		"--cluster`. Hashes that differ at the same revision mean that a member's data is corrupt")

	SnapshotOverdue = warning(Kind{ID: "backup/snapshot", Grade: Broken, Common: true,
		Brief: "a snapshot is overdue",
		Meaning: "changes have gone too long without a verified snapshot: see [Age and " +
			"lag](../operate/backup.md#age-and-lag)",
		Remedy: "run `agent snapshot save` to take a snapshot now, or to see why snapshots fail"})
	CopyOverdue = warning(Kind{ID: "backup/copy", Grade: Broken, Common: true,
		Brief:   "an external copy of the data is overdue",
		Meaning: "changes have gone too long without an external copy: see [Age and lag](../operate/backup.md#age-and-lag)",
		Remedy: "[mention] check the USB drive or network share that backup.to in the profile points to, or the " +
			"timer that runs `agent snapshot export`"})
	ExportsStopped = warning(Kind{ID: "backup/export", Grade: Broken, Common: true,
		Brief:   "snapshot exports have stopped",
		Meaning: "the [deadline](../operate/backup.md#export) for the next snapshot export has passed",
		Remedy:  ExportsExpected.Advice})
	ExportsExpected = cause("export/expected", "[if] if a timer or a script runs the exports, check it on the computer "+
		"where it runs, which need not be a board\n[if or] if you exported by hand, or no longer want regular exports, "+
		"run `agent snapshot export --stop`")

	Medium = warning(Kind{ID: "backup/medium", Grade: Weak,
		Brief: "backups are not being copied to external storage",
		Meaning: "no board has storage mounted at `backup.to`, or the storage on this board is missing, " +
			"unresponsive, not accessible, not writable or not external",
		Remedy: "mount a USB drive or network share at that path and make it writable for the agent's user " +
			"(_muster)\n[if or] if you no longer want these copies, run `agent profile set backup.to=`"})
	MediumMissing    = cause("medium/missing", Medium.Remedy)
	MediumHangs      = cause("medium/hangs", "check the USB drive or the file server, and mount it again")
	MediumUnreadable = cause("medium/unreadable", MediumHangs.Advice)
	MediumDenied     = cause("medium/denied", "let the agent's user (_muster) enter every directory on the way to {PATH}\n"+
		"[if or] a desktop mounts drives below /media/USER, which only that user can enter. In that case, mount the "+
		"storage below /mnt with a line in /etc/fstab (see docs/operate/backup.md), and run `agent profile set "+
		"backup.to=DIR`")
	MediumRefuses = cause("medium/refuses", "free up space on the backup storage, or make it writable for the "+
		"agent's user (_muster)")
)

// Problems of old data that is to come back.
var (
	RestoreFileUnused = warning(Kind{ID: "restore/file", Grade: Broken,
		Brief:   "the snapshot file next to the profile was not restored",
		Meaning: "the snapshot file next to the profile was not restored",
		Remedy:  "replace the snapshot file with a usable one, or remove it if you do not want it restored"})
	RestoreFileNeverFounds = cause("restore-file/never-founds",
		"[if] if the fleet's cluster is lost, restore it with `agent recover --from {FILE}`. Otherwise remove the file")
	RestoreFileTooLate = cause("restore-file/too-late", "[if] to restore the snapshot anyway, run `agent recover "+
		"--from {FILE} --replace`, which moves the current data to each board's archive\n[if or] to keep the current "+
		"data, remove the snapshot file")

	RestoreLacks = warning(Kind{ID: "restore/lacks", Grade: Weak,
		Brief:   "restoring the snapshot may have changed who has access",
		Meaning: "restoring the snapshot file next to the profile may have changed who has access"})
	LacksRegister = cause("lacks/register", "[if] to invalidate all existing certificates, run `agent rotate`\n[if] "+
		"then run `agent rotate --finish`")
	LacksRotation = cause("lacks/rotation", "[if] to invalidate the old certificates, run `agent rotate`\n[if] then "+
		"run `agent rotate --finish`\n"+lockOutAgain)
	LacksAccess = cause("lacks/access", "[if] to protect the keys, set `tls: true` in the profile, and run `agent "+
		"join --profile FILE` on every board")
	LacksSecret = cause("lacks/secret", "issue those certificates again once the cluster is running, and give "+
		"them to the applications")
	RestoreFileStays = cause("restore-file/stays", "[if] to clear this warning, remove the snapshot file next to the "+
		"profile")

	LostWrites = warning(Kind{ID: "lost-writes", Grade: Broken, Common: true,
		Brief: "acknowledged writes are missing from the cluster",
		Meaning: "a board's archive contains committed writes that are missing from the current cluster: see [Lost " +
			"writes](../operate/backup.md#lost-writes)"})
	UnsureWrites = warning(Kind{ID: "unsure-writes", Grade: Weak, Common: true,
		Brief: "writes that were in flight were dropped",
		Meaning: "writes that were in flight during a power cut were dropped, and are still in a board's archive: " +
			"see [Lost writes](../operate/backup.md#lost-writes)"})
	// These three take the commands of bootstrap.LostWrites.SalvageCommands, which the status shows too.
	KeysMissing = cause("writes/missing", "[there] on {BOARD}, `{LIST}` lists the affected keys\n[if there] to "+
		"restore the missing keys, run `{RESTORE}`. This also restores any that a client has deleted since\n[if or] "+
		"to clear this warning and accept the loss, run `{DISMISS}`")
	KeysOverwritten = cause("writes/overwritten", "[there] on {BOARD}, `{LIST}` lists the affected keys\n[if there] "+
		"to restore them, run `{RESTORE}`. This overwrites the cluster's current values, which may be newer (use "+
		"--prefix to select keys)\n[if or] to clear this warning and accept the loss, run `{DISMISS}`")
	KeysUnanswered = cause("writes/unanswered",
		"you normally do not need to restore anything: these writes were never acknowledged to a client, unless a "+
			"voter restarted from an outdated SD card")
)

// What doctor finds of backups before they are overdue.
var (
	NewestSnapshot = check(Kind{ID: "backup/snapshot", Grade: Weak, Precaution: true, Meaning: "the cluster has " +
		"data, but no verified snapshot",
		Remedy: "[if] the fleet will take a snapshot automatically. To take one now, run `agent snapshot save`"})
	SnapshotOutOfReach = cause("snapshot/out-of-reach", "take a new snapshot with `agent snapshot save`")
	SnapshotsOff       = cause("snapshot/off",
		"[if] automatic snapshots are disabled because `backup.every` is 0. To take one now, run `agent snapshot save`")
	NewestCopy = check(Kind{ID: "backup/copy", Grade: Weak, Precaution: true, Meaning: "a single-board fleet has no " +
		"external copy of its data",
		Remedy: "[if] mount a USB drive, and give its path to `agent profile set backup.to=DIR`\n" +
			"[if or] if you have no drive, run `agent snapshot export -- COMMAND` from a timer, where COMMAND reads the " +
			"snapshot from standard input and stores it elsewhere"})
)

// Refusals to bring old data back.
var (
	RestoreRefused = refusal("restore")

	QuotaForData = cause("data/quota", "[chosen] set `quota: {QUOTA}` under `etcd:` in the profile, and run `agent "+
		"join --profile FILE` with it on every board")
	QuotaForKeys  = cause("data/quota-running", "raise the quota with `agent profile set etcd.quota={QUOTA}`")
	RestorePart   = cause("data/part", "restore only some of the keys with `agent restore SNAPSHOT --prefix KEY`")
	MemoryForData = cause("data/memory",
		"[or] or give the voters {MEMORY} of memory each, and only then raise etcd.quota")
	MemoryForKeys = cause("data/memory-for-keys", "[or] or give the voters {MEMORY} of memory each")
	SaveHistory   = cause("data/save-history", "first run `agent snapshot save FILE` to save the history before it "+
		"is compacted\nyou can then restore from that file at any time with `agent restore FILE --revision "+
		"{REVISION}`")
	ShrinkAfterRecovery = cause("data/shrink", "after the recovery, delete keys with `agent delete --compact PREFIX` "+
		"or give the voters more memory")
	OtherSource = cause("recover/other-source", "run the recover command again with --from, naming another board or "+
		"a snapshot")

	SnapshotUnknown = cause("snapshot/unknown", "list the snapshots with `agent snapshot list`\nlist the boards with "+
		"`agent status`")
	SnapshotRotten   = cause("snapshot/rotten", "choose another snapshot from `agent snapshot list`")
	SnapshotUnproved = cause("snapshot/no-checksum", "[if] use another snapshot, or take a new one with `agent snapshot save`")
	SnapshotNewer    = cause("snapshot/newer", "upgrade Muster to use this snapshot")
	SnapshotForeign  = cause("snapshot/other-fleet",
		"[if] to restore this snapshot anyway, run `agent recover --from {FILE} --other-fleet`")
	SnapshotRotated = cause("snapshot/old-secret", "[if] if you have the fleet's newer profile, run `agent join "+
		"--profile FILE --instead` with it on every board, and repeat the recovery\n[if or] to recover with the old "+
		"secret anyway, run `agent recover --from {SNAPSHOT} --other-fleet`\n"+lockOutAgain)
	FolderForeign = cause("folder/other-fleet", "check that you are using the fleet's current profile\n[if] to restore "+
		"that snapshot anyway, run `agent recover --from {FILE} --other-fleet`")
	FolderAmbiguous    = cause("folder/ambiguous", "repeat the command with --from, naming the snapshot file that you want")
	SnapshotUnreadable = cause("snapshot/permission", "run `chgrp _muster {FILE}`\nthen run `chmod g+r {FILE}`")
	HistoryLacks       = cause("history/lacks",
		"nothing was changed. Run `agent snapshot list` to see what can be restored instead")
	SnapshotNotKept = cause("snapshot/not-kept", "run `agent snapshot list` to see the available snapshots")
	SourceUnknown   = cause("restore/unknown",
		"run `agent snapshot list` to see the available snapshots (each board stores its own)\nrun `agent salvage` "+
			"to see the entries in the board's archive")
	ArchiveUnreported   = cause("writes/unknown", "run `agent status` to see the name of the archive entry")
	RestoreNeedsCluster = cause("restore/no-member",
		"[if] if the cluster's data is lost, create a new cluster from a snapshot with `agent recover --from FILE`")
	HistoryDiffers = cause("history/differs",
		"restart the agent on one of these boards, so that the member with inconsistent data is detected and "+
			"replaced. Then try again")
	HistoryUnseen = cause("history/unseen", "try another board, or repeat the command with --revision to choose a "+
		"revision instead of a time")
)

// lockOutAgain follows a recovery with an old secret. A rotation would hand the next secret to an expelled board, and
// `agent expel` needs a board that the fleet knows.
const lockOutAgain = "[if] to lock expelled boards out again, put a new secret from `agent profile new` into the " +
	"profile\n[if] then run `agent join --profile FILE --instead` on every board"
