package problem

const lacksSettings = "{BOARD} is not using the fleet's settings"

// Problems of a board's profile.
var (
	ProfileNotUsed = warning(Kind{ID: "profile/unusable", Grade: Weak,
		Brief: "{BOARD} is not using its installed profile",
		Meaning: "the installed profile is missing, unreadable, invalid or for another fleet. The board uses the " +
			"last profile that worked",
		Remedy: "install this fleet's profile with `agent join --profile FILE`"})
	ProfileDeleted = cause("profile/deleted", "reinstall the profile with `agent join --profile FILE`\n"+
		"[if or console] to remove the board from its fleet instead, run `agent leave`")
	ProfileMistakes = cause("profile/mistakes", "run `agent profile check {FILE}` to list all errors\ninstall a "+
		"corrected profile with `agent join --profile FILE`")
	ProfileNoneLeft = cause("profile/none-left", "run `agent profile check {FILE}` to see what is wrong")
	ProfileMended   = cause("profile/mended", "run `agent service restart` to apply the profile")

	ProfileEdited = warning(Kind{ID: "profile/edited", Grade: Weak,
		Brief:   "changes to the profile file have not been applied",
		Meaning: "the profile file was edited, and the changes have not been applied",
		Remedy: "[if] to apply the changes to the board only, run `agent service restart`\n[if or] to apply them to " +
			"all boards, run `agent profile apply {FILE}`"})
	ProfileUnknownKey = warning(Kind{ID: "profile/unknown-key", Grade: Weak,
		Brief:   "the profile has an unknown key",
		Meaning: "the installed profile has a key that this version does not recognize. The key is ignored",
		Remedy: "[if] if the key belongs to a newer version of Muster, upgrade the board. Otherwise correct or " +
			"remove the key"})
	ProfileConflict = warning(Kind{ID: "profile/conflict", Grade: Weak, Brief: lacksSettings,
		Meaning: "the profile file conflicts with the fleet's applied settings, so the board uses only the file",
		Remedy: "[if] correct the profile file, or run `agent profile apply FILE` with a profile that sets all " +
			"values"})
	ProfileOnBoot = warning(Kind{ID: "profile/boot", Grade: Broken,
		Brief:   "a profile on the boot partition was not installed",
		Meaning: "a profile on the boot partition was not installed"})
	ProfileOpen = warning(Kind{ID: "profile/open", Grade: Weak,
		Brief:   "every user of {BOARD} can read the fleet's secret",
		Meaning: "every user of the board can read the secret",
		Remedy:  "run `chmod o= {FILE}` to remove their access"})
)

const (
	setOneValue    = "Give all boards the same value with `agent profile set KEY=VALUE`"
	joinOneProfile = "[chosen] Give all boards the same profile by running `agent join --profile FILE` on each of them"
)

// Differences between the boards' settings. A rollout cannot change the ports or TLS.
var (
	ProfilesDiffer = warning(Kind{ID: "profiles", Grade: Broken, Common: true,
		Brief:   "the boards have different profiles",
		Meaning: "the boards' profiles differ in a setting that must be the same everywhere"})
	OtherVoters = cause("profiles/voters", "until the profiles match, voters are added only while there are fewer "+
		"than {LOW}, and removed only while there are more than {HIGH}. "+setOneValue)
	OtherBoards       = cause("profiles/boards", "boards with different values cannot create a cluster together. "+setOneValue)
	OtherReplaceAfter = cause("profiles/replace-after", "until the profiles match, a failed voter is replaced only "+
		"after the longest of these times. "+setOneValue)
	OtherHeartbeat = cause("profiles/heartbeat", "all members need the same raft timing. Give it to them with `agent "+
		"profile set etcd.heartbeat=DURATION etcd.election=DURATION`")
	OtherPreferences = cause("profiles/preferences", "until the profiles match, voters are not moved to follow these "+
		"settings. "+setOneValue)
	OtherPort = cause("profiles/port", "a board that starts alone expects the other boards to use the same "+
		"port as it does. "+
		joinOneProfile)
	OtherClientPort = cause("profiles/client-port", "clients expect all members to use the same port. "+joinOneProfile)
	OtherTLS        = cause("profiles/tls", "members that use TLS cannot communicate with members that do not. "+joinOneProfile)

	SettingsDiffer = warning(Kind{ID: "settings", Grade: Weak, Common: true,
		Brief: "the boards have different settings",
		Meaning: "other boards use a different value for a setting that the `profiles` warning does not cover: see " +
			"[Changing settings](../operate/changes.md#when-boards-differ)",
		Remedy: "run `agent profile set KEY=VALUE` to give all boards the same settings"})
	KeyDoesNotRoll = cause("settings/fixed", "[chosen] run `agent join --profile FILE` with the same file on each board")
)
