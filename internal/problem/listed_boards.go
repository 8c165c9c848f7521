package problem

// Problems of the profile's lists of boards: never_vote, voters_prefer and zones.
var (
	Renamed = warning(Kind{ID: "profile/renamed", Grade: Weak,
		Brief: "{BOARD} was renamed and no longer matches its entry in the profile",
		Meaning: "this board was renamed, and no longer matches its entry in `never_vote`, `voters_prefer` or " +
			"`zones`. The warning clears when the profile lists it again, or after a day",
		Remedy: "[if] if you did not intend that, list the board by its ID, {BOARD_ID}, which stays " +
			"the same after a rename. Give the corrected list to `agent profile set KEY=VALUE`"})
	Unmatched = warning(Kind{ID: "profile/unmatched", Grade: Weak, Scope: OfCluster,
		Brief:   "the profile lists unknown boards",
		Meaning: "an entry in `never_vote`, `voters_prefer` or `zones` does not match any known board",
		Remedy: "[if power] if the listed board is powered off, power it on\n[or if] otherwise correct or remove the " +
			"entry, and give the whole list to `agent profile set KEY=VALUE`"})
)
