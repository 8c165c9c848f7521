package bootstrap

// Load is what takes a member's memory for longer than one request.
type Load struct {
	// These three are the same on all members. Keys and Revisions include the history, so a deleted key counts until it
	// is compacted. A key with a long name counts as several.
	Keys      int64 `json:"Keys"`
	Revisions int64 `json:"Revisions"`
	Leases    int64 `json:"Leases"`
	// The parts of Keys and Revisions that are history.
	DeletedKeys  int64 `json:"DeletedKeys,omitempty"`
	OldRevisions int64 `json:"OldRevisions,omitempty"`

	// These belong to the member's own clients. Streams include the calls that wait for a lock.
	Connections int64 `json:"Connections"`
	Streams     int64 `json:"Streams"`
	Watches     int64 `json:"Watches"`
	// FanOut is the largest number of watches that cover one key, rounded up to a power of two; 0 for a few.
	FanOut int64 `json:"FanOut"`
	// Refusing are the limits at which the member keeps refusing clients.
	Refusing Limits `json:"Refusing,omitempty"`
}

// LoadLimit returns the load from which a member refuses more, for a board with that many bytes of memory.
func LoadLimit(memory int64) Load {
	scaled := func(per512MiB int64) int64 { return per512MiB * (memory >> 20) / 512 }
	return Load{Keys: scaled(700_000), Revisions: scaled(2_000_000), Leases: scaled(50_000),
		Connections: scaled(1000), Streams: scaled(1200), Watches: scaled(10_000)}
}

// WeakestMember describes the worst case among the members that apply each write. A zero field is unknown.
type WeakestMember struct {
	Memory int64 `json:"Memory"` // the least of any board, in bytes
	FanOut int64 `json:"FanOut"` // the largest [Load.FanOut]
}
