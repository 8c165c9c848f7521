package problem

// What a laptop adds to a command for a board's console. It cannot tell whether these ways are open, so each names its
// conditions, and none loses data.
var (
	SignReboot = cause("no-login/reboot", "with a quorum and your owner key, `agent rollout sign --cluster "+
		"{CLUSTER} --reboot > FILE` signs a reboot\n`agent rollout start FILE` then reboots all boards in turn")
	SignUpgrade = cause("no-login/upgrade", "with a quorum and your owner key, `agent rollout start FILE` upgrades "+
		"all boards in turn\n`agent rollout sign --help` says how to make FILE")
	PowerCycle    = cause("no-login/power", "switch it off and on, which starts the agent unless its service is disabled")
	ProfileOnCard = cause("no-login/boot-partition", "put the profile on the card's boot partition as muster.yaml and "+
		"boot, one board at a time")
	NewCard = cause("no-login/card", "only while the other boards have a quorum without it, give it a newly flashed card "+
		"with the profile from `agent profile show --join-only --out FILE`, and keep the old card, which has its data")
	CopyOfFile = cause("no-login/copy", "give a copy of that file to `{COMMAND}`")
)
