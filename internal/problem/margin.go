package problem

// FewVoters is doctor's finding of a cluster that has less margin than its profile asks for.
var FewVoters = check(Kind{ID: "voters", Grade: Weak, Scope: OfCluster,
	Meaning: "fewer voters work than the profile asks for",
	Remedy: "[power] standbys take free seats by themselves; if this lasts, switch on or add a board\n[chosen] " +
		"`agent status` on a voter says what the fleet waits for"})

// VoterDown is the cause if a voter has its seat and does not work.
var VoterDown = cause("voters/down", "it may be restarting, or may just have lost power; if this lasts, `agent doctor` says why")
