package problem

// KeysMiscounted is for lost writes whose count in the stored ledger was made by 0.2.0. A restore by that count could
// remove the cluster's keys.
var KeysMiscounted = cause("writes/miscounted", "an older version of Muster counted these keys, and may have "+
	"included keys that were never in the archive entry. Do not restore anything until {BOARD} has been upgraded and "+
	"has counted them again\n[if] to clear this warning without changing any keys, run `{DISMISS}`")
