package control

import (
	"fmt"
	"strings"
)

// Capacity says how many keys and how much data fit on the voter or learner with the least memory. Sizes are in bytes.
type Capacity struct {
	Board    string   `json:"board"` // the name of that member's board
	Memory   int64    `json:"memory"`
	Keys     int64    `json:"keys"`
	Database int64    `json:"database"`
	Quota    int64    `json:"quota"`   // etcd.quota on the board that reports this
	Unknown  []string `json:"unknown"` // the names of members whose memory size is unknown
	// Load is the current load on the reporting board's own member. It is nil if that board has no member.
	Load []Load `json:"load"`
}

// Load counts one kind of object that uses a member's memory.
type Load struct {
	Kind  string `json:"kind"` // keys, revisions, leases, connections, streams or watches
	Count int64  `json:"count"`
	Limit int64  `json:"limit"` // the count at which the member refuses more
}

// Words describes the capacity, or returns "" for nil.
func (c *Capacity) Words() string {
	if c == nil {
		return ""
	}
	text := fmt.Sprintf("room for up to %d keys and %d MiB of data, limited by the %d MiB of memory on %s",
		c.Keys, c.Database>>20,
		c.Memory>>20, c.Board)
	if c.Quota > c.Database {
		text += fmt.Sprintf(". etcd.quota is higher than that (%d MiB), so memory may run out first", c.Quota>>20)
	}
	if len(c.Unknown) > 0 {
		text += ". The memory size is unknown for " + strings.Join(c.Unknown, ", ")
	}
	return text
}
