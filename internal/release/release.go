// Package release says which versions of Muster can run beside this one. Data of any release still opens.
package release

import "regexp"

// Oldest is the oldest release that can run in a fleet with this version. packaging/preinst has the same number.
const Oldest = "0.6.0"

// beforeOldest also matches 0~dev.N and dev, which is how the first releases named themselves.
var beforeOldest = regexp.MustCompile(`^(dev$|0~|0\.[0-5](\D|$)|0\.6\.0~)`)

// TooOld reports whether a version is known to be older than Oldest. An empty or unfamiliar version is not.
// A build from the source has the version of the release before it with a suffix, and counts as that release.
func TooOld(version string) bool { return beforeOldest.MatchString(version) }
