package problem

// Warnings of ports and links.
var (
	PortPeer = warning(Kind{ID: "port/peer", Grade: Broken, Brief: "members do not reach each other",
		Meaning: "this board does not reach a member's peer port, or two other voters do not reach each other",
		Remedy:  throughFirewalls})
	BetweenOtherVoters = cause("port/between-voters",
		"[network] `agent doctor` names the cause: a firewall, a smaller MTU, or a Wi-Fi that isolates its clients")
	PortClient = warning(Kind{ID: "port/client", Grade: Broken, Brief: "clients do not reach all members",
		Meaning: "this board does not reach a member's client port", Remedy: throughFirewalls})
	PortGossip = warning(Kind{ID: "port/gossip", Grade: Broken, Brief: "gossip between the boards is hindered",
		Meaning: "UDP packets to another board's gossip port get lost",
		Remedy:  "[network] let UDP through every firewall between the boards"})
	PortLarge = warning(Kind{ID: "port/large", Grade: Broken, Brief: "large packets get lost between members",
		Meaning: "large packets get lost on the way to a member",
		Remedy:  "`ping -c 3 -M do -s 1472 ADDRESS` shows where it is\nset the same MTU everywhere"})
	LinkLoss = warning(Kind{ID: "link/loss", Grade: Weak, Brief: "the network loses packets",
		Meaning: "a board loses packets to several others; ends seconds after the link is mended",
		Remedy:  checkLink})
	NAT = warning(Kind{ID: "nat", Grade: Broken, Brief: "a board is behind NAT",
		Meaning: "this board or another is [behind NAT](../start/install.md#nat), and cannot be reached at its address",
		Remedy:  "put it on their network, or give them a route to {ADDRESS} (forwarding ports is not enough)"})
)

const (
	throughFirewalls = "[network] let the port through every firewall between the boards"
	checkLink        = "[network] check the cable, the switch port or the radio signal"
)

// Doctor's findings of paths.
var (
	PortCheck = check(Kind{ID: "port", Grade: Broken,
		Meaning: "blocked ports, boards that do not reach each other, and paths that could not be probed"})
	Firewall        = cause("port/firewall", "the likely cause is a firewall there; a VPN or a wrong route can do the same")
	FirewallBetween = cause("port/between", "[network] the likely cause is a firewall on either board or between them")
	FirewallOrOff   = cause("port/or-off", "if the board is off after all, another machine has its address")
	AllowIncoming   = cause("port/accept", "[there network] in the firewall of {BOARDS}, allow incoming {PORTS} from {NETWORK}")
	AllowOutgoing   = cause("port/accept-outgoing", "[there network] in the firewall of {BOARDS}, allow outgoing {PORTS} to {NETWORK}")
	GossipShut      = cause("port/gossip-shut", "[network] the likely cause is a firewall: allow {PORT}/tcp and {PORT}/udp between "+
		"all boards\n[there] otherwise the agent may not be running there, which `agent service status` shows")
	BoardsApart = cause("port/apart", "[network] on a Wi-Fi, switch off the access point's client isolation, or "+
		"use a cable\n[network] else look for a firewall or a VLAN between them")
	NotProbed = cause("port/not-probed", "[network] a board probes only the boards that it has met; if this lasts, "+
		"look for a Wi-Fi that isolates its clients, or a firewall between them").graded(Unknown)

	PortLargeCheck = check(Kind{ID: "port/large", Grade: Broken, Meaning: "links that lose large packets",
		Remedy: "the likely cause is a switch port or a tunnel with a smaller MTU\n[network] set one MTU on all boards, switches and tunnels"})
	SmallerMTU = cause("port/mtu", PortLargeCheck.Remedy+"; then this ping gets answers\n[there] on {BOARD}:  ping "+
		"-c 3 -M do -s {SIZE} {ADDRESS}")

	PortRemoteCheck = check(Kind{ID: "port/remote", Grade: Weak,
		Meaning: "with `--profile`: client ports that are closed to this machine",
		Remedy:  "this machine needs a route to there"})
	RemoteFirewall = cause("port/remote-firewall", "the likely cause is a firewall; if that is intended, nothing needs to change")

	LinkLossCheck = check(Kind{ID: "link/loss", Grade: Weak, Meaning: "links on which 8 % or more of round trips fail"})
	OwnLink       = cause("link/own", checkLink+" there")
	SharedLink    = cause("link/shared", "[network] check their cables, and what they share: a switch, its uplink, "+
		"an access point")
	CountLoss = cause("link/count", "[there] on {BOARD}:  ping -q -c 50 -i 0.2 {ADDRESS}")

	CutOffCheck = check(Kind{ID: "cut-off", Grade: Broken, Meaning: "this board reaches no other",
		Remedy: "[power network] check its cable, its switch and its firewall, or switch the others on: {BOARDS}"})
	Ping = cause("ping", "[there] on {BOARD}:  ping -c 3 {ADDRESS}")
)

// Doctor's findings of boards that do not answer.
var (
	GoneCheck   = check(Kind{ID: "gone", Grade: Broken, Meaning: "boards at whose addresses nothing answers"})
	OneGone     = cause("gone/one", "[there power network] check its power and its cable")
	SeveralGone = cause("gone/several", "[there power network] check what they share: a switch, its uplink, a "+
		"power supply")
	ProbeFleet   = cause("gone/probe", "`agent doctor` looks for other causes")
	PingAnswered = cause("gone/ping-answered", "[network] if the ping is answered, check the firewall there")
	GoneForGood  = cause("gone/for-good", "[last-resort] if {THEY_ARE} gone for good: `agent forget {BOARDS}`")
	// A fleet works without its standbys.
	OnlyStandbys = cause("only-standbys", "").graded(Weak)

	SilentCheck = check(Kind{ID: "silent", Grade: Unknown, Meaning: "boards that did not answer in time",
		Remedy: "the likely causes are a busy board and a hanging disk\n[there] on {BOARDS}:  agent status"})

	AgentCheck   = check(Kind{ID: "agent", Grade: Broken, Meaning: "an agent that does not run or hangs"})
	AgentStopped = cause("agent/stopped", "[there] on {BOARDS}:  agent service start\n[there console] if the agent "+
		"runs already, `agent status` there says what keeps it out")
	AgentUnheard = cause("agent/unheard", "the agent may hang or be stopped, or a firewall may block its port; `agent doctor` tells which")
	AgentDeaf    = cause("agent/deaf", "[there console] on {BOARDS}:  agent doctor")

	EtcdCheck = check(Kind{ID: "etcd", Grade: Broken, Meaning: "a voter's etcd that does not run or hangs",
		Remedy: "the agent there starts it again, or says what it waits for\n[there] on {BOARDS}:  agent explain"})
	EtcdHangs = cause("etcd/hangs",
		"the agent there restarts it after two minutes without an answer\n[there] on {BOARDS}:  agent explain")
	EtcdUnserving = cause("etcd/unserving", "the member may be busy, or out of file descriptors; if it lasts, "+
		"restart one board at a time while the other voters are well\n[there] on {BOARDS}:  agent service restart "+
		"--now")
	LoopbackShut = cause("local-endpoint/shut", "[network] the loopback interface may be down there, or a firewall "+
		"may block it\n[there] on {BOARDS}:  ip link set lo up").graded(Broken)

	SecretCheck = check(Kind{ID: "secret", Grade: Broken, Meaning: "boards with another secret",
		Remedy: "unless it was expelled on purpose, copy the fleet's present profile there as FILE\n[there] on " +
			"{BOARDS}:  agent join --profile FILE --instead"})
	NotOfTheFleet = cause("secret/stranger", "").graded(Weak)
)
