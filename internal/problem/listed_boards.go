package problem

// Problems of the profile's lists of boards: never_vote, voters_prefer and zones.
var (
	Renamed = warning(Kind{ID: "profile/renamed", Grade: Weak,
		Brief: "this board's new name is not listed as its former one was",
		Meaning: "this board was renamed, and has left `never_vote`, `voters_prefer` or its zone; ends when the " +
			"profile lists it again, or after a day",
		Remedy: "if that is not intended, list it by its ID, {BOARD_ID}, which no rename changes, and run " +
			"`agent profile apply FILE`"})
	Unmatched = warning(Kind{ID: "profile/unmatched", Grade: Weak, Scope: OfCluster,
		Brief:   "the profile lists boards that are not seen",
		Meaning: "an entry of `never_vote`, `voters_prefer` or `zones` matches no board that has been seen",
		Remedy: "[power] if such a board is off, switch it on\nelse correct or remove the entry, and run `agent " +
			"profile apply FILE`"})
)
