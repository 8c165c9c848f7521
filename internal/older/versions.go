package older

import "regexp"

// before040 matches the versions before 0.4.0, including the development builds such as 0~dev.5.
var before040 = regexp.MustCompile(`^0(~|\.[0-3]\.)`)

// RestoreDeletesLeasedKeys reports whether a restore on a board with this version also deletes keys with an active lease.
func RestoreDeletesLeasedKeys(version string) bool { return before040.MatchString(version) }
