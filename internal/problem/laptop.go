package problem

// Why an order from a machine that is no board is refused, or its outcome is unknown.
var (
	RemoteNoOrders = cause("remote/no-orders", "run the command on that board, or name an upgraded one with --board")
	RemoteStandIn  = cause("remote/stand-in", "switch that board on, name another with --board, or leave --board out")
	RemoteLost     = cause("remote/lost", "the board may have taken the order; see `agent status` before you give it again")
	RemoteGoesOn   = cause("remote/goes-on", "a board that has taken the order goes on with it, also after a restart; "+
		"the same command follows it, and `agent status` says what else helps")
	RemoteKept    = cause("remote/kept-certificate", "`agent cert issue NAME --out DIR` writes the files to this machine")
	RemoteOwnData = cause("remote/own-data", "run the command on that board")

	ExpulsionOpen = cause("remote/expulsion", "wait for its end, or use the profile that the command's --out has written")
	// FILE is the laptop's cache, which has the keys.
	NoBoardProved = cause("remote/unproved", "switch on a board that stays and name it with --board, or expel on a board. "+
		"If all that stay are new or re-flashed, make sure that the lost board is off the network, delete {FILE}, and "+
		"run the command again")
	FinishLocksOut = cause("remote/former-secret", "give --profile the file that --out has written, or add --out FILE")
	SecretUsed     = cause("secret/used", "name a new file with --out")
)
