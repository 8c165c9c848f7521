package problem

const unknownFormat = "other boards use a format that this version does not know"

// Problems of one board's machine, system and version.
var (
	UnderVoltage = warning(Kind{ID: "power", Grade: Weak,
		Brief: "this board's power supply is weak",
		Meaning: "this Raspberry Pi had under-voltage within its last day of running; no seat moves for it. A dip " +
			"during the boot, before the agent starts, is only in the kernel's log",
		Remedy: "use a stronger power supply or a shorter power cable. This warning ends a day after the last dip"})
	Environment = warning(Kind{ID: "environment", Grade: Weak,
		Brief: "etcd's variables are ignored",
		Meaning: "the agent's environment has `ETCD_*` variables, which " +
			"[have no effect](../start/install.md#the-environment)",
		Remedy: "[console] remove them from the agent's environment (/etc/default/muster), and run `agent service " +
			"restart`"})
	RebootAutomatic = warning(Kind{ID: "reboot/automatic", Grade: Weak,
		Brief: "this board may reboot without waiting for its turn",
		Meaning: "unattended-upgrades may reboot this board out of turn: see " +
			"[Reboots](../operate/changes.md#automatic-reboots)",
		Remedy: "set Automatic-Reboot to \"false\" there, and `reboot.when: required` in the profile"})
	RebootRequired = warning(Kind{ID: "reboot/required", Grade: Weak,
		Brief:   "a required reboot has waited for a week",
		Meaning: "a required reboot has waited for a week: see [Reboots](../operate/changes.md#automatic-reboots)",
		Remedy: "`agent reboot` does it when the cluster can spare this board\n`agent reboot --if-required` says " +
			"why the timer has not"})

	LocalEndpoint = warning(Kind{ID: "local-endpoint", Grade: Weak,
		Brief:   "clients on this board cannot use the local endpoint",
		Meaning: "another program listens at the local endpoint, too many clients are connected, or loopback is down"})
	EndpointFull = cause("local-endpoint/full", "`ss -tnp dst {ADDRESS}` shows whose they are")
	Page         = warning(Kind{ID: "page", Grade: Weak,
		Brief:   "this board's page cannot be shown",
		Meaning: "another program listens at the page's address"})
	AddressInUse = cause("listen/taken", "end the program that listens there, or set {KEY} to a free address, or to "+
		"off; the agent retries automatically")

	GossipDown = warning(Kind{ID: "gossip/down", Grade: Broken,
		Brief:   "this board cannot talk to the other boards",
		Meaning: "gossip cannot start, usually because another program has its port"})
	GossipFull = warning(Kind{ID: "gossip/full", Grade: Broken,
		Brief:   "something keeps other boards from reaching this one",
		Meaning: "a stranger fills the gossip port",
		Remedy:  "find out which program that is, or let a firewall block it"})
	GossipCrowded = warning(Kind{ID: "gossip/crowded", Grade: Broken,
		Brief:   "gossip shows more boards than this fleet can have",
		Meaning: "gossip shows more boards than the fleet can have",
		Remedy: "if you have that many, set `boards` in the profile; if not, somebody who has the fleet's secret invents " +
			"them, and the fleet needs a new secret"})

	OtherVersionInstalled = warning(Kind{ID: "version", Grade: Weak,
		Brief:   "the agent that runs is not the one installed",
		Meaning: "another version is installed than the one running",
		Remedy:  "`agent service restart` lets it take over when the cluster can do without this board"})
	NewerBadge = warning(Kind{ID: "newer-version", Grade: Broken, Brief: unknownFormat,
		Meaning: "the badge of another board has a format that this version does not know",
		Remedy:  InstallSameVersion.Advice})
	NewerMessage = warning(Kind{ID: "newer-version/message", Grade: Broken, Brief: unknownFormat,
		Meaning: "the messages of another board have a format that this version does not know",
		Remedy:  InstallSameVersion.Advice})
	InstallSameVersion = cause("version/older", "install the same version on this board")
)
