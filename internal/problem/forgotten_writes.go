package problem

// ForgottenWrites is dismissed by its ID, since no archive has the writes.
var ForgottenWrites = warning(Kind{ID: "forgotten-writes", Grade: Broken, Scope: OfCluster,
	Brief: "acknowledged writes are missing from the cluster",
	Meaning: "the cluster's revision went backwards, so acknowledged writes are lost: see [SD cards that lose " +
		"writes](../operate/data-loss.md#cards-that-forget)",
	Remedy: "restart your applications, which may have cached the lost writes, and give the voters more reliable SD " +
		"cards. Then clear this warning with `agent salvage --dismiss forgotten-writes`"})
