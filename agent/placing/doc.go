// Package placing installs a profile on a board, from a file that the operator names or from the boot partition. It
// works without a running agent, because a new board has none. Only root may write the profile, so the unit
// muster-profile runs this code before each start of the agent. It also updates the secret after `agent rotate`.
//
// The whole profile is validated before anything changes. A board that belongs to a fleet refuses the profile of
// another fleet, because that would end a voter's membership. The one exception is `agent join --instead` ([Instead]).
//
// # A bad profile does not stop a board in a fleet
//
// One bad edit copied to all boards would otherwise end the cluster at the next power cut. [InEffect] ignores unknown
// keys. For any other fault it falls back to the profile that the agent last ran with, which is in the state directory.
// A misspelt key counts as such a fault, because its setting would silently revert to the default. A board that has
// left or was ejected forgets that copy and reads strictly again.
//
// # The boot partition
//
// The boot partition is convenient because every laptop can write to it, but anyone who finds the SD card can also read
// it. So [FromBoot] first installs the profile, and then overwrites the secret in place. Renaming or replacing the file
// would leave the secret in the old blocks. In this order, each step is safe to repeat after a power cut. Muster does
// not rely on cloud-init, which many images lack, or on a first-boot script, which differs for each image.
//
//   - boot-profile.json records the digest of the installed file. On a read-only partition the file remains, and must
//     not replace a profile that the board got later.
//   - A hidden .txt suffix, which Windows adds, and UTF-16 with a byte order mark are both accepted.
//   - A second profile is wiped too. Otherwise its secret would stay on the card, and the next boot would install it.
//   - A secret in another YAML or muster*.txt file is left alone and reported.
//   - A new file name to look for also needs a condition in muster-profile.service.
//
// A snapshot on the boot partition (restore.db) is copied to the configuration directory before the profile is
// installed. The copy starts as an empty file, so that after a failure the fleet waits for the operator instead of
// creating an empty cluster. The original is erased last, because that takes long and must not delay the profile. It may
// be the last backup, so [EraseImported] first compares it with a copy in the configuration directory, and that copy is
// never overwritten.
package placing
