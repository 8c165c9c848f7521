package problem

// Warnings of ports and links.
var (
	PortPeer = warning(Kind{ID: "port/peer", Grade: Broken, Witness: true,
		Brief:   "some etcd members cannot reach each other",
		Meaning: "this board cannot reach a member's peer port, or two other voters cannot reach each other",
		Remedy:  throughFirewalls})
	BetweenOtherVoters = cause("port/between-voters",
		"[network] run `agent doctor` to find the cause, such as a firewall, an MTU mismatch or Wi-Fi client isolation")
	PortClient = warning(Kind{ID: "port/client", Grade: Broken, Witness: true,
		Brief:   "clients cannot reach some etcd members",
		Meaning: "this board cannot reach a member's client port", Remedy: throughFirewalls})
	PortGossip = warning(Kind{ID: "port/gossip", Grade: Broken, Witness: true,
		Brief:   "UDP gossip between boards is not getting through",
		Meaning: "UDP packets to another board's gossip port are dropped",
		Remedy:  "[network] allow UDP traffic to the gossip port in every firewall between the boards"})
	PortLarge = warning(Kind{ID: "port/large", Grade: Broken, Witness: true,
		Brief:   "large packets are being dropped between members",
		Meaning: "large packets are dropped on the way to a member",
		Remedy: "find the link that drops large packets with `ping -c 3 -M do -s 1472 ADDRESS`, using each other " +
			"board's address. A bad link gives no replies\nset the same MTU on all boards, switches and tunnels"})
	LinkLoss = warning(Kind{ID: "link/loss", Grade: Weak, Common: true,
		Brief:   "the network is losing packets",
		Meaning: "a board has packet loss to several other boards. The warning clears seconds after the link is fixed",
		Remedy:  checkLink})
	NAT = warning(Kind{ID: "nat", Grade: Broken, Brief: "a board is behind NAT",
		Meaning: "this board or another is [behind NAT](../start/install.md#nat), and cannot be reached at its address",
		Remedy: "move the board to the same network as the other boards, or give them a route to {ADDRESS} (port " +
			"forwarding is not enough)"})
)

const (
	throughFirewalls = "[network] open the port in every firewall between the boards"
	checkLink        = "[network] check the network cable, the switch port or the Wi-Fi signal"
)

// Doctor's findings of paths.
var (
	PortCheck = check(Kind{ID: "port", Grade: Broken,
		Meaning: "blocked ports, boards that cannot reach each other, and connections that could not be tested"})
	Firewall = cause("port/firewall", "the likely cause is a firewall on the board, but it could also be a "+
		"VPN or a wrong route")
	FirewallBetween = cause("port/between", "[network] the likely cause is a firewall on either board or between them")
	FirewallOrOff   = cause("port/or-off", "[if] if the board is in fact powered off, another machine is using its "+
		"IP address")
	AllowIncoming = cause("port/accept", "[there network] in the firewall of {BOARDS}, allow incoming {PORTS} from {NETWORK}")
	AllowOutgoing = cause("port/accept-outgoing", "[there network] in the firewall of {BOARDS}, allow outgoing {PORTS} to {NETWORK}")
	GossipShut    = cause("port/gossip-shut", "[network] the likely cause is a firewall: allow {PORT}/tcp and "+
		"{PORT}/udp between all boards\n[or if there] otherwise check that the agent is running on the unreachable "+
		"board, with `agent service status`")
	BoardsDisconnected = cause("port/apart", "[network] on Wi-Fi, disable client isolation on the access point, or use a "+
		"cable\n[or if network] otherwise look for a firewall or a VLAN that separates the boards")
	NotProbed = cause("port/not-probed", "[network] a board tests connections only to boards that it has already "+
		"discovered. If this persists, look for Wi-Fi client isolation or a firewall between the boards").graded(Unknown)

	PortLargeCheck = check(Kind{ID: "port/large", Grade: Broken, Meaning: "links that drop large packets",
		Remedy: "the likely cause is a switch port or a tunnel with a smaller MTU\n[network] set the same MTU on all " +
			"boards, switches and tunnels"})
	SmallerMTU = cause("port/mtu", PortLargeCheck.Remedy+". Then check that the following ping gets replies\n[there] "+
		"on {BOARD}:  ping -c 3 -M do -s {SIZE} {ADDRESS}")

	PortRemoteCheck = check(Kind{ID: "port/remote", Grade: Weak,
		Meaning: "when run from another computer: client ports that this computer cannot reach",
		Remedy:  "add a route from this computer to the boards' network"})
	RemoteFirewall = cause("port/remote-firewall", "the likely cause is a firewall. If the port is blocked on "+
		"purpose, you can ignore this")
	ViaClientPort = cause("port/via", "allow {HOST} to connect to that port, in the boards' firewalls and in PermitOpen "+
		"if its sshd_config or authorized_keys has that setting")

	LinkLossCheck = check(Kind{ID: "link/loss", Grade: Weak, Meaning: "links on which 8% or more of round trips fail"})
	OwnLink       = cause("link/own", checkLink+" of each affected board")
	SharedLink    = cause("link/shared", "[network] check the network cables of these boards, and any switch, uplink "+
		"or access point that they share")
	CountLoss = cause("link/count", "[there] on {BOARD}:  ping -q -c 50 -i 0.2 {ADDRESS}")

	CutOffCheck = check(Kind{ID: "cut-off", Grade: Broken, Meaning: "this board cannot reach any other board",
		Remedy: "[power network] check the board's network cable, switch and firewall, or power on the other boards: " +
			"{BOARDS}"})
	Ping = cause("ping", "[there] on {BOARD}:  ping -c 3 {ADDRESS}")
)

// Doctor's findings of boards that do not answer.
var (
	GoneCheck   = check(Kind{ID: "gone", Grade: Broken, Meaning: "offline boards: nothing responds at their addresses"})
	OneGone     = cause("gone/one", "[there power network] check the board's power supply and network cable")
	SeveralGone = cause("gone/several", "[there power network] check any switch, uplink or power supply that these "+
		"boards share")
	ProbeFleet   = cause("gone/probe", "run `agent doctor` to look for other causes")
	PingAnswered = cause("gone/ping-answered", "[if network] if the ping gets replies, check the firewall of the "+
		"pinged board")
	GoneForGood = cause("gone/for-good", "[last-resort] if {THEY_ARE} permanently lost, run `agent forget {BOARDS}`")
	// A fleet works without its standbys.
	OnlyStandbys = cause("only-standbys", "").graded(Weak)

	SilentCheck = check(Kind{ID: "silent", Grade: Unknown, Meaning: "boards that did not respond in time",
		Remedy: "the board is probably overloaded, or its disk is unresponsive\n[there] on {BOARDS}:  agent status"})

	AgentCheck   = check(Kind{ID: "agent", Grade: Broken, Meaning: "an agent that is stopped or unresponsive"})
	AgentStopped = cause("agent/stopped", "[there] on {BOARDS}:  agent service start\n[if there console] if the agent "+
		"is already running, run `agent status` there to see why it cannot connect to the fleet")
	AgentUnheard = cause("agent/unheard", "[if] the agent may be stopped or unresponsive, or a firewall may be "+
		"blocking its port. Run `agent doctor` to find out which")
	AgentDeaf = cause("agent/deaf", "[there console] on {BOARDS}:  agent doctor")

	EtcdCheck = check(Kind{ID: "etcd", Grade: Broken, Meaning: "a voter whose etcd is stopped or unresponsive",
		Remedy: "the board's agent restarts etcd automatically. If it does not, check what it is waiting for\n" +
			"[there] on {BOARDS}:  agent explain"})
	EtcdHangs = cause("etcd/hangs",
		"the board's agent restarts etcd once it has been unresponsive for two minutes. You need to act only if that "+
			"does not help\n[there] on {BOARDS}:  agent explain")
	EtcdUnserving = cause("etcd/unserving", "etcd may be overloaded or out of file descriptors. If this persists, "+
		"restart one board at a time while the other voters are healthy\n[there] on {BOARDS}:  agent service restart --now")
	LoopbackShut = cause("local-endpoint/shut", "[network] the board's loopback interface may be down or blocked by "+
		"a firewall\n[there] on {BOARDS}:  ip link set lo up").graded(Broken)

	SecretCheck = check(Kind{ID: "secret", Grade: Broken, Meaning: "boards whose secret differs from the fleet's",
		Remedy: "copy the fleet's current profile to the board, unless you expelled it on purpose\n" +
			"[there] on {BOARDS}:  agent join --profile FILE --instead"})
	// A board that sees a stranger cannot tell which of the two has the wrong profile.
	WhoseSecret = cause("secret/whose", "first check the status of both boards, to see which one is in the fleet that "+
		"you want to keep. Only the other one needs a new profile")
	NotOfTheFleet = cause("secret/stranger", "").graded(Weak)
)
