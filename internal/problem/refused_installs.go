package problem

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
		"[mention] upgrade the fleet with `agent upgrade FILE.deb --all`, and run this command again\n"+
			"[or if] to go on without an application, leave out --application, and delete {FILE} if it exists")
)
