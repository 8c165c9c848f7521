package problem

// Why a command reaches no agent, or one that cannot serve it.
var (
	AgentSilent = cause("agent/silent",
		"is it running? \"systemctl status muster\" tells\n\"agent join --profile FILE\" starts it")
	SocketForbidden = cause("agent/socket",
		"run it as root, or as a member of the group _muster; for root, put sudo before the command")
	NeedsRoot       = cause("order/root", "run it as root")
	AgentOutdated   = cause("agent/outdated", "`agent service restart` starts the installed one")
	IdentityMissing = cause("start/identity", "give the board a name of its own with --identity; for the service, "+
		"write MUSTER_IDENTITY=NAME into /etc/default/muster")
)

// Why no board can be read from another machine.
var (
	RemoteSecret = cause("remote/secret", `use this fleet's profile; after a change of the secret, that is the file `+
		`of --out, or the one that "sudo agent profile show --full --out FILE" writes on a board`)
	RemoteOlder = cause("remote/older-version",
		`upgrade that board, name another with --board, or use "ssh BOARD agent status"`)
	RemoteNotFound      = cause("remote/not-found", nameBoard)
	RemoteNotFoundOnMac = cause("remote/not-found-macos",
		nameBoard+", and macOS must allow it in System Settings > Privacy & Security > Local Network")
)

const nameBoard = "name a board that is on with --board ADDRESS; firewalls must let TCP reach its gossip port"
