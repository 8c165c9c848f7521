package problem

// What a laptop adds to a command for a board's console. It cannot tell whether these ways are open, so each names its
// conditions, and none loses data.
var (
	SignReboot = cause("no-login/reboot", "[there] `agent reboot` restarts the whole board. It needs a quorum and your "+
		"signing key")
	PowerCycle = cause("no-login/power", "switch the board off and on, which starts the agent unless its service "+
		"is disabled")
	ProfileOnCard = cause("no-login/boot-partition", "put the profile on the SD card's boot partition as muster.yaml "+
		"and boot the board, one board at a time")
	NewCard = cause("no-login/card", "and only while the other boards have a quorum without it, give the board a "+
		"newly flashed SD card that you have prepared with `agent card`. Keep the old card, which has its data")
	CopyOfFile = cause("no-login/copy", "run `{COMMAND}` with a copy of that file on this computer")
)
