package problem

// Problems of secrets, certificates and access control.
var (
	Access = warning(Kind{ID: "access", Grade: Broken, Scope: OfCluster,
		Brief:   "the fleet cannot replace failed boards",
		Meaning: "etcd's access control denies the agents access, so they cannot add, replace or remove members",
		Remedy: "the agents connect as the etcd user root, which needs the root role. Grant it with `agent etcdctl " +
			"--user ADMIN user grant-role root root`, where ADMIN is a user who has that role"})
	AccessWithoutTLS = cause("access/no-tls", "[if] without TLS (etcd.tls: false) the agents cannot authenticate to "+
		"etcd or check for a quorum. Join all boards again with a profile that enables TLS, or, as a last resort, "+
		"disable access control with `agent etcdctl --user root auth disable`")
	AccessPeersWithoutTLS = cause("access/peers-no-tls", "without TLS (etcd.tls: false) an agent cannot authenticate "+
		"to etcd\n[there] on {BOARDS}, run `agent join --profile FILE` with a profile that enables TLS. Writes may "+
		"be interrupted while you do this")
	AccessPending = warning(Kind{ID: "access/pending", Grade: Weak, Scope: OfCluster,
		Brief:   "access control is off",
		Meaning: "etcd's access control has been off for a minute, although you have not turned it off",
		Remedy: "check with `agent status` that every member is online, and that no switch to TLS is under way\n" +
			"[if] if every application's role covers its keys, you can turn access control on now with `agent access on`"})

	Roles = check(Kind{ID: "roles", Grade: Weak,
		Meaning: "applications that have the etcd role root, and certificates whose etcd user is missing"})
	RoleRoot = cause("roles/root", "[if] unless the application needs that, make sure that it has a role for its own "+
		"keys, and take root away:  agent etcdctl user revoke-role {NAME} root")
	UserMissing = cause("roles/no-user", "repeat the command that issued its certificate, as in `agent cert issue "+
		"{NAME} --role PREFIX:rw --out DIR`. The certificate that it already has then works again")
)
