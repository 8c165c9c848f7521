package problem

// Why a request from a machine that is not a board is refused, or its outcome is unknown.
var (
	RemoteNoChanges = cause("remote/no-orders", "run the command on that board, or use --board to choose one that has "+
		"been upgraded")
	LogsOffline = cause("remote/logs-offline", "run `agent doctor` to find out why, and repeat the command when the board "+
		"is back\n[if there console] if the board is on but its agent does not start, read its log with `agent logs --previous`")
	RemoteTooOld = cause("remote/too-old", "use --board to choose a board that has been upgraded\n"+
		"[if] if all boards run that version, upgrade them to 0.6.0 with the program of that release (see "+
		"docs/operate/upgrading.md)")
	RemoteStandIn = cause("remote/stand-in", "switch that board on, choose another one with --board, or leave --board out")
	RemoteLost    = cause("remote/lost", "the board may have received the request, so check `agent status` before "+
		"you run the command again")
	RemoteGoesOn = cause("remote/goes-on", "[if] if the board has accepted the request, it continues with it, even "+
		"after a restart. Run the same command again to follow its progress, or see `agent status`")
	RemoteKept = cause("remote/kept-certificate", "use `agent cert issue NAME --out DIR` to write the files to "+
		"this computer")
	TransferFailed = cause("transfer/failed", "run the command again")
	RemoteOwnData  = cause("remote/own-data", "run the command on that board")

	ExpulsionOpen = cause("remote/expulsion", "wait until the expulsion has finished, and then use the new profile. "+
		"If your own expel command was interrupted, run it again")
	// FILE is the laptop's cache, which has the keys.
	NoBoardProved = cause("remote/unproved", "[risky] switch on a board that is to stay in the fleet and choose it "+
		"with --board, or run the command on such a board. If all remaining boards are new or re-flashed, make sure "+
		"that the lost board is off the network, delete {FILE}, and run the command again")
	FinishLocksOut = cause("remote/former-secret", "pass the profile with the new secret as --profile, or repeat the "+
		"command with --out FILE to save that profile now")
	SecretUsed = cause("secret/used", "use --out with a file that does not exist yet, so that the command generates "+
		"a new secret")
)
