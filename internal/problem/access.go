package problem

// Problems of secrets, certificates and access control.
var (
	Access = warning(Kind{ID: "access", Grade: Broken, Scope: OfCluster,
		Brief:   "the fleet cannot repair itself",
		Meaning: "etcd's access control shuts the agents out, so the fleet cannot repair itself",
		Remedy: "they are the user root, which needs the role root: " +
			"`agent etcdctl --user ADMIN user grant-role root root`, where ADMIN has that role"})
	RootPasswordLost = cause("access/root-password",
		"try again, and then give the user root a password with `agent etcdctl user passwd root` if you need one")
	AccessShutsOut   = cause("access/shuts-out", "use a certificate of the user {USER}")
	AccessWithoutTLS = cause("access/no-tls", "without TLS (etcd.tls: false) they cannot prove who they are, and do "+
		"not know whether there is a quorum; join all boards with a profile that has TLS, or switch access control off: "+
		"`agent etcdctl --user root auth disable`")
	AccessPeersWithoutTLS = cause("access/peers-no-tls", "without TLS (etcd.tls: false) an agent cannot prove who "+
		"it is\n[there] on {BOARDS}, run `agent join --profile FILE` with a profile that has TLS; writes can stop "+
		"meanwhile")
)
