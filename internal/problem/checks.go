package problem

// NeedsHelp is the finding that a board has called itself stuck. The finding takes the ID of the board's state, which
// may be one of a later version, and the board's own hint.
func NeedsHelp(state, fault string, hint Remedy) Problem {
	p := Boards.Found(fault).Because(hint)
	p.ID = state
	return p
}

// Doctor's findings of the whole fleet.
var (
	Boards = check(Kind{ID: "boards", Grade: Broken,
		Meaning: "whether any board needs you; such a board has a finding under the ID of its state"})
	OlderVersion = check(Kind{ID: "older-version", Grade: Weak, Precaution: true, Meaning: "boards that are too old to answer",
		Remedy: "install this version there; `agent status` lists the version of each board"})
	Namesakes       = check(Kind{ID: "name", Grade: Weak, Precaution: true, Meaning: "boards with one host name"})
	UpgradeToRename = cause("name/older-version", "first install this version of Muster there")
	Rename          = cause("name/shared", "[chosen] on all but one of them:  agent hostname NAME\n`hostname: "+
		"lab-{id}` in the profile names all boards that have a stock name")
	MuteVoter    = check(Kind{ID: "seat/replace", Grade: Broken})
	ExplainThere = cause("seat/mute-voter", "[there] on {BOARD}:  agent explain")
	RolloutRuns  = check(Kind{ID: "rollout", Grade: Fine,
		Meaning: "a rollout that runs; one that has halted or failed has the ID of its warning"})
	SmallestVoter = check(Kind{ID: "capacity", Grade: Fine, Meaning: "what the smallest voter holds"})
)

// Doctor's findings of the boards' clocks, systems and disks.
var (
	Clock = check(Kind{ID: "clock", Grade: Weak, Meaning: "clocks that differ by more than 10 s",
		Remedy: "[there] on {BOARD}:  timedatectl set-ntp true"})
	ClockUnset = check(Kind{ID: "clock/unset", Grade: Weak, Precaution: true,
		Meaning: "boards without a battery clock whose systemd-timesyncd has reached no server since the boot",
		Remedy: "the cluster needs neither, but a certificate issued there with --days may expire early\n" +
			"name a server that the boards reach under NTP= in /etc/systemd/timesyncd.conf, or fit a battery clock"})
	NoMemoryCgroup = check(Kind{ID: "cgroup", Grade: Weak, Precaution: true,
		Meaning: "boards without the [memory cgroup](../start/sizing.md#the-memory-cgroup)",
		Remedy: "add cgroup_enable=memory to the kernel's command line; on a Raspberry Pi that is the one line of " +
			"/boot/firmware/cmdline.txt\n[there] on {BOARDS}:  agent reboot"})
	SlowestDisk = check(Kind{ID: "disk", Grade: Weak, Precaution: true,
		Meaning: "the slowest disk; weak if it is a voter's and slows the fleet",
		Remedy: "the whole fleet uses slower heartbeats because of it; `never_vote: [{BOARD}]` in the profile gives " +
			"its seat to a standby, if there is one"})
	LittleRoom = check(Kind{ID: "room", Grade: Weak, Precaution: true, Meaning: "the fullest disk, and those with less than 1 GiB free",
		Remedy: "[space] make room there: etcd stops when its disk is full"})
	FoundFull     = check(Kind{ID: "disk/full", Grade: Broken})
	FoundReadOnly = check(Kind{ID: "disk/read-only", Grade: Broken,
		Remedy: "the likely cause is a failing card: read the kernel's log, then mount it for writing or change " +
			"the card"})
)

const checkMount = "check that disk, its cable and its line in /etc/fstab; "

// Doctor's findings where no agent answers.
var (
	NoAgentHere = cause("agent/none-here",
		"`agent service status` says why\nif the board was never joined, run `agent join --profile FILE`")
	AgentNeedsRoot = cause("agent/permission", "sudo agent doctor")
	MountAwaited   = cause("agent/mount-awaited", checkMount+"the agent starts by itself once the disk is there")
	MountMissing   = cause("agent/mount-missing", checkMount+"then run `agent service start`")
	StartFails     = cause("agent/start-fails", "`journalctl -u muster` shows more")
	StateIsLink    = cause("agent/state-link", "{PATH} is a symbolic link to {TARGET}, which is the likely cause\nreplace the link "+
		"with an empty directory, and bind-mount {TARGET} there, also in /etc/fstab; stop the service meanwhile, or it "+
		"starts without its data")
	MayBeLaptop    = cause("agent/no-board", `if this machine is no board, "agent {VERB} --profile FILE" reads a fleet from here`)
	AddProfileFlag = cause("agent/no-board-arguments", "if this machine is no board, add --profile FILE to read a fleet from here")

	LocalProfile = check(Kind{ID: "profile", Grade: Broken, Meaning: "this board's profile, if its agent does not answer",
		Remedy: "to list the mistakes:  agent profile check {FILE}"})
	NoProfileHere     = cause("profile/none-here", "to join a fleet:  agent join --profile FILE")
	ProfileFlawed     = cause("profile/flawed", "").graded(Weak) // an agent would start all the same
	ProfileUnreadable = cause("profile/permission", "").graded(Unknown)
)
