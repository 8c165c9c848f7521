package problem

// KeysMiscounted is for lost writes that only an older version has counted. Its restore could remove the cluster's keys.
var KeysMiscounted = cause("writes/miscounted", "an older version has counted them, and may have counted keys that "+
	"the entry never had; restore nothing until {BOARD} is upgraded and has counted again\n"+
	"to leave the keys as they are, run `{DISMISS}`")
