package problem

// NeedsHelp is the finding that a board has called itself stuck. The finding takes the ID of the board's state, which
// may be one of a later version, and the board's own hint.
func NeedsHelp(state, fault string, hint Remedy) Problem {
	p := Boards.Found(fault).Because(hint)
	p.ID = state
	return p
}

// Gossiped is a warning of which only the ID and the grade have arrived. Either may be of a later version, and a grade
// that this version does not know counts as broken. The ID is "" if the gossip metadata had no room for it.
func Gossiped(id string, grade Grade, fault string) Problem {
	p := Boards.Found(fault).Briefly(fault)
	if id != "" {
		p.ID = id
	}
	if grade == Weak || grade == Unknown {
		p.Grade = grade
	}
	return p
}

// Doctor's findings of the whole fleet.
var (
	Boards = check(Kind{ID: "boards", Grade: Broken,
		Meaning: "whether any board needs your attention. Each such board is reported under the ID of its state"})
	Namesakes = check(Kind{ID: "name", Grade: Weak, Precaution: true, Meaning: "boards with the same host name"})
	Rename    = cause("name/shared", "[chosen] on all but one of these boards:  agent hostname NAME\n[if or] "+
		"to rename all boards that still have a default host name, set `hostname: lab-{id}` in the profile on each "+
		"board. It takes effect at the next boot")
	MuteVoter    = check(Kind{ID: "seat/replace", Grade: Broken})
	ExplainThere = cause("seat/mute-voter", "[there] on {BOARD}:  agent explain")
	AskForFacts  = cause("warning/shared", "run `agent doctor` to see the details")
	RolloutRuns  = check(Kind{ID: "rollout", Grade: Fine,
		Meaning: "a rollout in progress. A halted or failed rollout is reported under the ID of its warning"})
	SmallestVoter = check(Kind{ID: "capacity", Grade: Fine, Meaning: "how much data fits on the voter with the least memory"})
)

// Doctor's findings of the boards' clocks, systems and disks.
var (
	Clock = check(Kind{ID: "clock", Grade: Weak, Meaning: "clocks that differ by more than 10 s",
		Remedy: "[there] on {BOARD}:  timedatectl set-ntp true"})
	ClockUnset = check(Kind{ID: "clock/unset", Grade: Weak, Precaution: true,
		Meaning: "boards that have no battery-backed clock, and whose systemd-timesyncd has not reached a time " +
			"server since boot",
		Remedy: "the cluster works without the correct time, but such a board does not issue certificates with " +
			"--days unless a laptop confirms its date\nset NTP= in /etc/systemd/timesyncd.conf to a time server " +
			"that the boards can reach, or install a battery-backed clock"})
	NoMemoryCgroup = check(Kind{ID: "cgroup", Grade: Weak, Precaution: true,
		Meaning: "boards without the [memory cgroup](../start/sizing.md#the-memory-cgroup)",
		Remedy: "add cgroup_enable=memory to the kernel command line. On a Raspberry Pi, append it to the line in " +
			"/boot/firmware/cmdline.txt\n[there] on {BOARDS}:  agent reboot"})
	SlowestDisk = check(Kind{ID: "disk", Grade: Weak, Precaution: true,
		Meaning: "the slowest disk. It is graded weak if it belongs to a voter and slows the fleet down",
		Remedy: "[if] a voter's slow disk can delay writes, and can make the whole fleet use slower raft heartbeats. " +
			"If you have a standby, add {BOARD} to the boards that never vote with `agent profile set " +
			"never_vote=LIST`, so that the standby becomes a voter instead\n[if or] without a standby, use a faster SD card " +
			"or disk"})
	LittleRoom = check(Kind{ID: "room", Grade: Weak, Precaution: true, Meaning: "the fullest disk, and those with less than 1 GiB free",
		Remedy: "[space] free up disk space on that board. etcd stops when its disk is full"})
	FoundFull     = check(Kind{ID: "disk/full", Grade: Broken})
	FoundReadOnly = check(Kind{ID: "disk/read-only", Grade: Broken,
		Remedy: "the SD card is probably failing. Check the kernel log, then remount the file system read-write or " +
			"replace the SD card"})
)

const checkMount = "check that disk, its cable and its line in /etc/fstab. "

// Doctor's findings where no agent answers.
var (
	NoAgentHere = cause("agent/none-here",
		"run `agent service status` to see why\n[if] if the board has never joined a fleet, run `agent join "+
			"--profile FILE`")
	AgentNeedsRoot = cause("agent/permission", "sudo agent doctor")
	MountAwaited   = cause("agent/mount-awaited", checkMount+"The agent starts automatically once the disk is mounted")
	MountMissing   = cause("agent/mount-missing", checkMount+"Then run `agent service start`")
	StartFails     = cause("agent/start-fails", "run `journalctl -u muster` for details")
	StateIsLink    = cause("agent/state-link", "the likely cause is that {PATH} is a symbolic link to {TARGET}\nstop "+
		"the service first, or it will start without its data. Then replace the link with an empty directory, "+
		"bind-mount {TARGET} on it, and add that mount to /etc/fstab")
	MayBeLaptop = cause("agent/no-board", `[if] if this computer is not a board, connect to a fleet with "agent {VERB} `+
		`--profile FILE", or save the profile as ~/.config/muster/profile.yaml`)
	AddProfileFlag = cause("agent/no-board-arguments", "[if] if this computer is not a board, add --profile FILE to "+
		"connect to a fleet, or save the profile as ~/.config/muster/profile.yaml")

	LocalProfile = check(Kind{ID: "profile", Grade: Broken, Meaning: "this board's profile, which is checked if the " +
		"agent does not respond",
		Remedy: "[if] to list the errors:  agent profile check {FILE}"})
	NoProfileHere     = cause("profile/none-here", "[if] to join a fleet:  agent join --profile FILE")
	ProfileFlawed     = cause("profile/flawed", "").graded(Weak) // an agent would start all the same
	ProfileUnreadable = cause("profile/permission", "").graded(Unknown)
)
