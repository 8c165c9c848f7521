package problem

// Problems of a change of the fleet's secret.
var (
	Secret = warning(Kind{ID: "secret", Grade: Broken, Scope: OfCluster,
		Brief:   "the secret is not changed yet",
		Meaning: "a change of the secret waits for a board, or has waited a day for `agent rotate --finish`",
		Remedy:  "until then the former secret works as well"})
	SecretAwaitsFinish = cause("secret/unfinished",
		"once no application needs the old certificates, `agent rotate --finish` gives it up")
	SecretAwaitsVoter = cause("secret/voter-missing", "[there power] switch {BOARD} on\n[last-resort] if it is "+
		"gone for good, `agent etcdctl member remove {MEMBER}` lets the other boards change the secret without it")
	SecretAwaitsDisk = cause("secret/disk", "[there repair] fix the disk of {BOARD}, or switch {BOARD} off")
	SecretLost       = cause("secret/lost", "if it belongs to the fleet, run `agent join --profile FILE --instead` "+
		"on this board with the present profile\n[anywhere] `agent profile show --join-only --out FILE` writes "+
		"that on the other boards")
)

// Refusals of orders that change the secret.
var (
	RotateRefused = refusal("rotate")
	ExpelRefused  = refusal("expel")

	FinishRotation = cause("secret/finish", "`agent rotate --finish` gives up the former one")
	AwaitRotation  = cause("secret/changing", "`agent status` shows how far that is")
	ExpelLater     = cause("expel/rotating", "run the command again once all boards use the new secret")
	ExpelElsewhere = cause("expel/self", "run `agent expel BOARD` on another board")
	ExpelTwin      = cause("expel/twin", "switch it off")
	ExpelOnlyVoter = cause("expel/only-voter", "set `voters: 3` in all profiles, wait until other boards vote, and run "+
		"the command again")
	ExpelFewer      = cause("expel/all-voters", "expel fewer boards at a time")
	ExpelKeyUnknown = cause("expel/key-unknown", "run the command again in a minute")
	ExpelByID       = cause("expel/namesakes", "name the one to expel by its ID")
	ExpelUnknown    = cause("expel/unknown", "`agent status` lists the names, but a standby that has been off since "+
		"this agent started may be known only by its ID")
	ExpelOnOlder = cause("expel/older", "run the command on one of them, such as {BOARD}")
	ExpelAlone   = cause("expel/alone", "[power] switch one on, and run the command there")
)

// Problems of the certificates of boards and applications.
var (
	Certificates = check(Kind{ID: "certificates", Grade: Broken,
		Meaning: "certificates that are invalid, cannot be renewed or end with the former secret, and those issued " +
			"with `--out` that expire within 14 days"})
	RenewalFails = cause("certificate/renewal", "[space] check that its disk is writable and has free space; the "+
		"agent there retries automatically")
	BoardCertificateExpired = cause("certificate/expired", "[there] on {BOARD}:  agent service restart --now")
	CertificateClock        = cause("certificate/clock", "[there] on {BOARD}:  timedatectl set-ntp true")
	// FLAGS are those of the certificate at hand. Without --role the application keeps its roles.
	IssueAgain = cause("certificate/ends",
		"issue it again:  agent cert issue {NAME} --out {DIR}{FLAGS}\nthen copy the new files to where {NAME} runs").graded(Weak)
	RevokeUnused = cause("certificate/unused", "if {NAME} is no longer in use:  agent cert revoke {NAME}")

	AccessRefused    = refusal("access")
	UpgradeForAccess = cause("access/older", "upgrade them first: {BOARDS}")
	GrantRoles       = cause("access/no-roles", "`agent cert issue NAME --role PREFIX:rw --out DIR` sets a user's "+
		"roles, also for its present certificates\n`agent access off` lets all in again")
)
