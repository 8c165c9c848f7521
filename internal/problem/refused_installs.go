package problem

const (
	moveHost = "[if risky] to move it to this fleet, stop the service muster there, and move /var/lib/muster and " +
		"/etc/muster/profile.yaml elsewhere. Keep them, because they hold its data and its secret"
	adoptOrStop = ". The manual describes this in docs/start/migrating.md\n" +
		"[if or] if you do not need that etcd, stop and disable it"
)

// Why a running host does not become a board.
var (
	PortTaken = cause("join/port-taken",
		"[if] if you do not need that program, stop and disable it\n"+
			"[if or] otherwise give it other ports, or change these keys in the profile of every board: {KEYS}")
	PortTakenByEtcd = cause("join/port-taken-by-etcd",
		"[if mention] to keep that etcd's cluster and data, use `agent adopt --profile FILE` instead\n"+
			"[if or] if you do not need that etcd, stop and disable it")
	DefaultPassword = cause("install/default-password",
		"[mention] change the password with `passwd {USER}`, as root on the host")
	HostHasApplication = cause("install/has-application",
		"leave this host out\n"+
			"[or if] to add it without an application, leave out --application, and delete {FILE} if it exists")
	HostLacksSetup = cause("install/lacks-setup",
		"upgrade the fleet in one of the two ways in docs/operate/upgrading.md, and run this command again\n"+
			"[or if] to go on without an application, leave out --application, and delete {FILE} if it exists")

	HostHasPort    = cause("install/port", "write it as ssh://{HOST}, or set the port in your ssh configuration")
	HostNamedTwice = cause("install/named-twice",
		"name each board once. Boards with the same host name are best named by their addresses")
	// ssh-keygen runs on the user's own computer, and keeps the former file as FILE.old.
	HostKeyChanged = cause("install/host-key", "[if] only for a host that you have flashed or replaced since your "+
		"last login, remove the old key with {COMMANDS}, and run this command again\n"+
		"[if or] if a computer on another network has the same address, keep its key. Add the lines \"Host NAME\", "+
		`"HostName ADDRESS" and "HostKeyAlias NAME" to ~/.ssh/config, with a new name, and run this command again with `+
		"that name\n"+
		"[if or] otherwise do not log in, because another computer may be answering at that address")
	HostHasOtherSystem = cause("install/other-system",
		"Muster's package needs Debian 11, Ubuntu 22.04 or a later system that is based on them")
	HostRunsEtcd = cause("install/runs-etcd",
		"[if mention] to keep its cluster and data, run `agent adopt --profile FILE` on the host"+adoptOrStop)
	HostRunsEtcdAlone = cause("install/runs-etcd-alone", "[if mention] to keep its cluster and data, install "+
		"Muster's package on the host with apt, and then run `agent adopt --profile FILE` there"+adoptOrStop)
	HostLacksPackage = cause("install/no-package",
		"[mention] leave this host out, and use `agent join --profile FILE` on it if it has not joined yet")
	HostIdentityDamaged = cause("install/identity-damaged",
		"restore that file if you have a copy\n[if or] otherwise move it elsewhere, and run this command again")
	HostOfOtherCluster = cause("install/other-cluster", "leave this host out, or use its own fleet's profile\n"+moveHost)
	// The usual cause comes first: the host is a healthy member, and must keep its data.
	HostHasOtherSecret = cause("install/other-secret",
		"[mention] the profile on this computer may be outdated, for example after a rotation of the secret. Use the "+
			"fleet's current profile, which you can get by running `sudo agent profile show --full --out FILE` on a board\n"+
			"[if mention] if your profile is current, and this host was offline while another board was expelled, copy "+
			"the profile to the host and run `agent join --profile FILE --instead` there as root. That keeps its data\n"+
			"[if] if the host belongs to another fleet with the same name, leave it out\n"+moveHost)
	HostHasOtherVersion = cause("install/other-version",
		"[mention] run `apt remove muster` on the host, and then this command again")
	HostPartlyInstalled = cause("install/partly-installed", "[if] if an upgrade is in progress, wait for it\n"+
		"[if or] otherwise name the package of that version with --package")
	HostIsReadOnly = cause("install/read-only", "make the file system writable, and run the command again")
	HostLacksRoom  = cause("install/no-room", "free some space on the host, and run the command again")
	HostDidNotJoin = cause("install/join-failed", "fix that on the host, and run the same command again. It continues "+
		"where this one stopped")
)
