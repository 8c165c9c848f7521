package bootstrap

// LeastHeadroom is the least by which a database file may exceed the quota under `heal.space: auto`. It may also exceed
// the quota by half. It holds the largest writes under way, and the log that a member of 512 MiB catches up with.
const LeastHeadroom = 64 << 20

// QuotaNeeded returns the bytes that a quota must exceed for the database to take writes. With headroom, free pages
// count only as far as they exceed that. If the bytes in use are unknown, the whole file counts.
func (d Database) QuotaNeeded(headroom bool) int64 {
	if !headroom || d.InUse == 0 {
		return d.Size
	}
	return max(d.InUse, min(d.Size/3*2, d.Size-LeastHeadroom))
}
