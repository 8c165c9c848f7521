package problem

// ForgottenWrites is dismissed by its ID, since no archive has the writes.
var ForgottenWrites = warning(Kind{ID: "forgotten-writes", Grade: Broken, Scope: OfCluster,
	Brief: "acknowledged writes are missing from the cluster",
	Meaning: "the cluster's revision fell, so acknowledged writes are lost: see " +
		"[Cards that forget](../operate/backup.md#cards-that-forget)",
	Remedy: "restart the applications, which may remember the lost writes, and give the voters better cards; then run " +
		"`agent salvage --dismiss forgotten-writes`"})
