package problem

const unknownFormat = "other boards use a format that this version of Muster cannot read"

// Problems of one board's machine, system and version.
var (
	UnderVoltage = warning(Kind{ID: "power", Grade: Weak,
		Brief: "{BOARD} has had under-voltage",
		Meaning: "this Raspberry Pi reported under-voltage in its last 24 hours of uptime. Voters are not replaced " +
			"for this reason. Under-voltage during boot, before the agent starts, appears only in the kernel log",
		Remedy: "use a stronger power supply or a shorter power cable. This warning clears a day after the last " +
			"voltage drop"})
	AgentCrashes = warning(Kind{ID: "agent/crashes", Grade: Broken,
		Brief:   "the agent on {BOARD} keeps crashing",
		Meaning: "the agent [keeps crashing](../operate/troubleshooting.md#an-agent-keeps-crashing)",
		Remedy: "[there] check that board's `agent logs --previous` to see how the last run ended\n[if repair] if memory " +
			"ran out, stop other programs on the board, or give it more memory\n[if] after a panic, run " +
			"`agent report` to collect the stack trace for a bug report. This warning clears 30 minutes after the " +
			"last crash"})
	Environment = warning(Kind{ID: "environment", Grade: Weak,
		Brief: "ETCD_* environment variables are ignored",
		Meaning: "the agent's environment has `ETCD_*` variables, which " +
			"[have no effect](../start/install.md#the-environment)",
		Remedy: "[console] remove these variables from the agent's environment (/etc/default/muster), and run `agent " +
			"service restart`"})
	RebootAutomatic = warning(Kind{ID: "reboot/automatic", Grade: Weak,
		Brief: "unattended-upgrades may reboot {BOARD} at an unsafe time",
		Meaning: "unattended-upgrades may reboot this board without waiting for the other boards: see " +
			"[Reboots](../operate/changes.md#automatic-reboots)",
		Remedy: "set Automatic-Reboot to \"false\" in that file\nthen let Muster coordinate the reboots with `agent " +
			"profile set reboot.when=required`"})
	RebootRequired = warning(Kind{ID: "reboot/required", Grade: Weak,
		Brief:   "a required reboot has been pending for a week",
		Meaning: "a required reboot has been pending for a week: see [Reboots](../operate/changes.md#automatic-reboots)",
		Remedy: "run `agent reboot` to reboot the board as soon as that is safe for the cluster\nrun `agent reboot " +
			"--if-required` to see why it has not rebooted automatically"})

	LocalEndpoint = warning(Kind{ID: "local-endpoint", Grade: Weak,
		Brief: "clients on {BOARD} cannot use the local etcd endpoint",
		Meaning: "another program is using the local endpoint's address, too many clients are connected, or the " +
			"loopback interface is down"})
	EndpointFull = cause("local-endpoint/full", "run `ss -tnp dst {ADDRESS}` to see which programs are connected, "+
		"and stop any that leak connections")
	Page = warning(Kind{ID: "page", Grade: Weak,
		Brief:   "{BOARD} cannot serve the dashboard",
		Meaning: "another program is using the dashboard's address"})
	AddressInUse = cause("listen/taken", "stop the program that is using that address, or set {KEY} in the profile "+
		"to a free address or to off. The agent retries automatically")

	GossipDown = warning(Kind{ID: "gossip/down", Grade: Broken,
		Brief:   "{BOARD} cannot communicate with the other boards",
		Meaning: "gossip cannot start, usually because another program is using its port"})
	GossipFull = warning(Kind{ID: "gossip/full", Grade: Broken,
		Brief:   "{BOARD}'s gossip port is flooded with connections",
		Meaning: "an unknown program opens so many connections to the gossip port that other boards may not get through",
		Remedy:  "find the program that opens these connections, or block it with a firewall"})
	RecordsTooLarge = warning(Kind{ID: "gossip/records", Grade: Weak,
		Brief: "Muster's own records are too large to share",
		Meaning: "the records that boards exchange, such as the lists of certificates, former boards and lost writes, " +
			"do not fit into one message. A board that is new or was offline can miss the ones that are named",
		Remedy: "[if discard] if the board's archive (normally /var/lib/muster/archive) has entries that you no " +
			"longer need, remove them. The board drops their records when its agent next starts\n" +
			"[if] if the warning persists, collect a bug report with `agent report`"})
	GossipOverflow = warning(Kind{ID: "gossip/crowded", Grade: Broken, Common: true,
		Brief:   "more boards were discovered than this fleet allows",
		Meaning: "gossip reports more boards than the fleet allows",
		Remedy: "[if] if you really have that many boards, raise `boards` in the profile. If not, someone who has " +
			"the fleet's secret is announcing fake boards, and you need to change the secret (see " +
			"docs/operate/security.md)"})

	OtherVersionInstalled = warning(Kind{ID: "version", Grade: Weak,
		Brief:   "the installed version of Muster is not running yet",
		Meaning: "the installed version of Muster differs from the running version",
		Remedy: "run `agent service restart` to switch to the installed version. It waits until the board can " +
			"restart safely"})
	NewerMetadata = warning(Kind{ID: "newer-version", Grade: Broken, Brief: unknownFormat,
		Meaning: "another board's gossip metadata is in a format that this version cannot read",
		Remedy:  InstallSameVersion.Advice})
	NewerMessage = warning(Kind{ID: "newer-version/message", Grade: Broken, Brief: unknownFormat,
		Meaning: "another board's messages are in a format that this version cannot read",
		Remedy:  InstallSameVersion.Advice})
	InstallSameVersion = cause("version/older", "upgrade the board to the version of Muster that the newer boards run")
	VersionTooOld      = warning(Kind{ID: "version/too-old", Grade: Weak, Common: true,
		Brief:   "a board's version of Muster is too old for this fleet",
		Meaning: "a board runs a version of Muster before 0.6.0, so it cannot become a voter, and no rollout can start",
		Remedy:  UpgradeStopped.Advice})
	UpgradeStopped = cause("version/upgrade-stopped", "[there] on one such board at a time, stop the agent with "+
		"`systemctl stop muster`\n[there] install the package that the other boards run with `apt install ./FILE.deb`. "+
		"That starts the agent again, with its data")
)
