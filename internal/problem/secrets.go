package problem

// Problems of a change of the fleet's secret.
var (
	Secret = warning(Kind{ID: "secret", Grade: Broken, Scope: OfCluster,
		Brief:   "the secret rotation is not finished",
		Meaning: "a secret rotation is waiting for a board, or has been waiting a day for `agent rotate --finish`",
		Remedy: "bring back the boards or the quorum that the rotation is waiting for. It then continues " +
			"automatically, and the old secret stays valid in the meantime"})
	SecretAwaitsFinish = cause("secret/unfinished",
		"[if] once your applications no longer need their old certificates, run `agent rotate --finish` to "+
			"invalidate the old secret")
	SecretAwaitsVoter = cause("secret/voter-missing", "[there power] power on {BOARD}\n[last-resort] if it is "+
		"permanently lost, run `agent etcdctl member remove {MEMBER}` so that the rotation can continue without it")
	SecretAwaitsDisk = cause("secret/disk", "[there repair] fix the disk of {BOARD}, or power off {BOARD}")
	SecretLost       = cause("secret/lost", "[if] if it belongs to the fleet, run `agent join --profile FILE "+
		"--instead` with the fleet's current profile\n[anywhere] you can get that profile from any "+
		"other board with `agent profile show --join-only --out FILE`")
)

// Refusals of requests that change the secret.
var (
	RotateRefused = refusal("rotate")
	ExpelRefused  = refusal("expel")

	FinishRotation = cause("secret/finish", "[if] once your applications no longer need their old certificates, run "+
		"`agent rotate --finish` to complete the rotation and invalidate the old secret")
	AwaitRotation  = cause("secret/changing", "run `agent status` to see the progress")
	ExpelLater     = cause("expel/rotating", "run the command again once all boards use the new secret")
	ExpelElsewhere = cause("expel/self", "run `agent expel BOARD` on another board")
	ExpelTwin      = cause("expel/twin", "power off the duplicate board, then run the command again")
	ExpelOnlyVoter = cause("expel/only-voter", "set `voters: 3` in every board's profile, wait until other boards "+
		"have become voters, and run the command again")
	ExpelFewer      = cause("expel/all-voters", "expel fewer boards at a time")
	ExpelKeyUnknown = cause("expel/key-unknown", "run the command again in a minute")
	ExpelByID       = cause("expel/namesakes", "specify the board to expel by its ID")
	ExpelUnknown    = cause("expel/unknown", "run `agent status` to see the board names. If a standby has been "+
		"offline since the agent started, you may have to use its ID")
	ExpelAlone = cause("expel/alone", "[power] power on a board that will stay in the fleet, and run the command on it")
)

// Problems of the certificates of boards and applications.
var (
	Certificates = check(Kind{ID: "certificates", Grade: Broken,
		Meaning: "certificates that are invalid, cannot be renewed or depend on the old secret, and certificates " +
			"issued with `--out` that expire within 14 days"})
	RenewalFails = cause("certificate/renewal", "[space] check that the board's disk is writable and has free space. "+
		"Its agent retries automatically")
	BoardCertificateExpired = cause("certificate/expired", "[there] on {BOARD}:  agent service restart --now")
	CertificateClock        = cause("certificate/clock", "[there] on {BOARD}:  timedatectl set-ntp true")
	// FLAGS are those of the certificate at hand. Without --role the application keeps its roles.
	IssueAgain = cause("certificate/ends",
		"issue a new certificate:  agent cert issue {NAME} --out {DIR}{FLAGS}\nthen copy the new files to the "+
			"machine where {NAME} runs").graded(Weak)
	ExpiryClock = cause("certificate/days", "set the clock that is wrong, and run the command again. `agent doctor` "+
		"names the boards whose clocks are not synchronized")
	ExpiryClockUnset = cause("certificate/clock-unset", "issue the certificate from a laptop, which checks the board's "+
		"date against its own. Or give the board access to a time server, and run the command again")
	RevokeUnused = cause("certificate/unused", "[if or] if {NAME} is no longer in use:  agent cert revoke {NAME}")

	AccessRefused = refusal("access")
	GrantRoles    = cause("access/no-roles", "grant access with `agent cert issue NAME --role PREFIX:rw --out "+
		"DIR`. The roles also apply to that user's existing certificates")
	TooManyCertificates = cause("access/too-many-certificates", "run `agent rotate` to start a new secret\n"+
		"issue this certificate again, and replace those that other machines still use\n"+
		"then run `agent rotate --finish` to invalidate the old certificates")
)
