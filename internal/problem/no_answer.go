package problem

// Why a command reaches no agent, or one that cannot serve it.
var (
	AgentSilent = cause("agent/silent",
		"check whether the agent is running with \"systemctl status muster\"\n[if] to set it up on a new board, run "+
			`"agent join --profile FILE"`)
	NoFleetHere = cause("agent/no-fleet", `[if] to create a new fleet, run "agent init"`+"\n[if or] to use an "+
		"existing fleet, add --profile FILE, or save its profile as ~/.config/muster/profile.yaml")
	SocketForbidden = cause("agent/socket",
		"run the command with sudo, or as a member of the group _muster")
	NeedsRoot       = cause("order/root", "run it as root")
	AgentOutdated   = cause("agent/outdated", "run `agent service restart` to start the installed version")
	IdentityMissing = cause("start/identity", "start the agent with --identity NAME, using a name that no other "+
		"board has. For the service, add MUSTER_IDENTITY=NAME to /etc/default/muster")
)

// Why no board can be read from another machine.
var (
	RemoteSecret = cause("remote/secret", "use this fleet's current profile. If a rotate or expel command was "+
		`interrupted, run it again, or use the file that it wrote with --out. You can also get the profile by running `+
		`"sudo agent profile show --full --out FILE" on a board`)
	RemoteNotFound      = cause("remote/not-found", findBoards)
	RemoteNotFoundOnMac = cause("remote/not-found-macos",
		findBoards+"\non macOS, also allow your terminal in System Settings > Privacy & Security > Local Network")
)

// Why a laptop does not reach a fleet through an ssh host.
var (
	ViaNoSSH   = cause("via/no-ssh", "install OpenSSH's client, which Debian calls openssh-client")
	ViaConnect = cause("via/connect", "check the name and port of {HOST}, and that the site is online"+
		"\n[if] if this computer is on the fleet's own network, add --via none")
	ViaLogin = cause("via/login", "check the user name, and your key or password. Log in to {HOST} once with "+
		"ssh yourself, which also lets you check the host's key. Then run this command again")
	ViaForbidden = cause("via/forbidden", "allow TCP forwarding on {HOST}: set AllowTcpForwarding to yes or local in "+
		"its sshd_config, and remove restrict or no-port-forwarding from your line in authorized_keys\n"+
		"[if] if PermitOpen limits the destinations, list the boards' gossip and client ports there (7946 and 2379 by "+
		"default), and give one of those addresses with --board ADDRESS\n[or] choose another host at the site with --via")
	ViaNotFound = cause("via/not-found", "give the address that a board has at the site with --board ADDRESS, because "+
		"mDNS does not work through ssh. Once is enough\n[power] check that the boards have power and a network "+
		"connection, that {HOST} is at this fleet's site, and that no firewall blocks its connections to the gossip "+
		"port (TCP 7946 by default)")
)

// findBoards begins with the likeliest causes. With new boards, the laptop's network is rarely at fault.
const findBoards = "[power] check that the boards have power and a network connection. A first boot takes a few " +
	"minutes\n[if] if a new board does not appear, put its SD card into this computer and run `agent card --check`\n" +
	"[if] if the boards are running, give the address of one with --board ADDRESS, and check that no firewall blocks " +
	"mDNS (UDP port 5353) or the gossip port (TCP 7946 by default)\n" +
	"[if] if the boards are at another site, name an ssh host there with --via HOST"
