package problem

// Problems of secrets, certificates and access control.
var (
	Access = warning(Kind{ID: "access", Grade: Broken, Scope: OfCluster,
		Brief:   "the fleet cannot replace failed boards",
		Meaning: "etcd's access control denies the agents access, so they cannot add, replace or remove members",
		Remedy: "the agents connect as the etcd user root, which needs the root role. Grant it with `agent etcdctl " +
			"--user ADMIN user grant-role root root`, where ADMIN is a user who has that role"})
	RootPasswordLost = cause("access/root-password",
		"[if] try again. If you need a password for the etcd user root, set one afterwards with `agent etcdctl user "+
			"passwd root`")
	AccessShutsOut = cause("access/shuts-out", "run the command again with a certificate issued for the etcd user "+
		"{USER}, which keeps its access")
	AccessWithoutTLS = cause("access/no-tls", "[if] without TLS (etcd.tls: false) the agents cannot authenticate to "+
		"etcd or check for a quorum. Join all boards again with a profile that enables TLS, or, as a last resort, "+
		"disable access control with `agent etcdctl --user root auth disable`")
	AccessPeersWithoutTLS = cause("access/peers-no-tls", "without TLS (etcd.tls: false) an agent cannot authenticate "+
		"to etcd\n[there] on {BOARDS}, run `agent join --profile FILE` with a profile that enables TLS. Writes may "+
		"be interrupted while you do this")
)
