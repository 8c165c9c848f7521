package problem

const lacksSettings = "this board lacks the fleet's settings"

// Problems of a board's profile.
var (
	ProfileNotUsed = warning(Kind{ID: "profile/unusable", Grade: Weak,
		Brief: "this board does not use its installed profile",
		Meaning: "the installed profile is missing, unreadable, wrong or another fleet's; the board uses the last one " +
			"that worked",
		Remedy: "`agent join --profile FILE` puts this fleet's profile in place"})
	ProfileDeleted = cause("profile/deleted", "`agent join --profile FILE` puts it back\n`agent leave` takes this "+
		"board out of its fleet")
	ProfileMistakes = cause("profile/mistakes", "`agent profile check {FILE}` lists every mistake\n`agent join "+
		"--profile FILE` puts a good profile in place")
	ProfileNoneLeft = cause("profile/none-left", "`agent profile check {FILE}` tells why")
	ProfileMended   = cause("profile/mended", "`agent service restart` applies it")

	ProfileEdited = warning(Kind{ID: "profile/edited", Grade: Weak,
		Brief:   "the profile file was edited and is not in force",
		Meaning: "the profile file was edited and is not in force",
		Remedy: "`agent service restart` applies it on this board\n`agent profile apply {FILE}` applies it on all " +
			"boards"})
	ProfileUnknownKey = warning(Kind{ID: "profile/unknown-key", Grade: Weak,
		Brief:   "the profile has an unknown key",
		Meaning: "the installed profile has a key that this version does not know, and ignores",
		Remedy:  "if the key belongs to a newer version of Muster, upgrade this board, otherwise correct or remove it"})
	ProfileConflict = warning(Kind{ID: "profile/conflict", Grade: Weak, Brief: lacksSettings,
		Meaning: "the profile file does not fit the fleet's settings, and applies alone",
		Remedy:  "correct the file, or run `agent profile apply FILE` with all values"})
	ProfileOnBoot = warning(Kind{ID: "profile/boot", Grade: Broken,
		Brief:   "a profile on the boot partition was not taken",
		Meaning: "a profile on the boot partition was not taken"})
	ProfileOpen = warning(Kind{ID: "profile/open", Grade: Weak,
		Brief:   "every user of this board can read the fleet's secret",
		Meaning: "every user of the board can read the secret",
		Remedy:  "run `chmod o= {FILE}`"})
)

const (
	applyOneProfile = "give all boards one and the same profile, with `agent profile apply FILE` on any of them"
	joinOneProfile  = "[chosen] give all boards one and the same profile, with `agent join --profile FILE` on each"
)

// Differences between the boards' settings. A rollout cannot change the ports or TLS.
var (
	ProfilesDiffer = warning(Kind{ID: "profiles", Grade: Broken,
		Brief:   "the profiles of the boards differ",
		Meaning: "the boards' profiles differ where they must not"})
	OtherVoters = cause("profiles/voters", "until they agree, voters are added only up to {LOW} and removed only down "+
		"to {HIGH}; "+applyOneProfile)
	OtherBoards       = cause("profiles/boards", "such boards do not found a cluster together; "+applyOneProfile)
	OtherReplaceAfter = cause("profiles/replace-after", "until they agree a dead voter keeps its seat for the longest "+
		"of them; "+applyOneProfile)
	OtherHeartbeat   = cause("profiles/heartbeat", "all members need the same raft timing; "+applyOneProfile)
	OtherPreferences = cause("profiles/preferences", "until they agree, no seat moves for that; "+applyOneProfile)
	OtherPort        = cause("profiles/port", "a board that starts alone looks for the others at its own port; "+
		joinOneProfile)
	OtherClientPort = cause("profiles/client-port", "clients look for all members at one port; "+joinOneProfile)
	OtherTLS        = cause("profiles/tls", "members with and without it do not reach each other; "+joinOneProfile)

	SettingsDiffer = warning(Kind{ID: "settings", Grade: Weak,
		Brief: "the settings of the boards differ",
		Meaning: "other boards run with another value of a key that `profiles` does not cover: see " +
			"[Changing settings](../operate/changes.md#when-boards-differ)",
		Remedy: "`agent profile apply FILE` gives all boards the values of one file"})
	KeyDoesNotRoll = cause("settings/fixed", "[chosen] run `agent join --profile FILE` with one and the same file "+
		"on each board")
)
