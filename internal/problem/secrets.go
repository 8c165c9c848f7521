package problem

// Problems of a change of the fleet's secret.
var (
	Secret = warning(Kind{ID: "secret", Grade: Broken, Scope: OfCluster,
		Brief:   "the secret is not changed yet",
		Meaning: "a change of the secret waits for a board, or has waited a day for `agent rotate --finish`",
		Remedy:  "until then the former secret works as well"})
	SecretAwaitsFinish = cause("secret/unfinished",
		"once no application needs the old certificates, `agent rotate --finish` gives it up")
	SecretLost = cause("secret/lost", "if it belongs to the fleet, run `agent join --profile FILE --instead` here with "+
		"the present profile, which `agent profile show --join-only --out FILE` writes on the other boards")
)
