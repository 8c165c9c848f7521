package control

// LostWrites reports an archive entry that contains committed writes which are missing from the running cluster.
type LostWrites struct {
	Board   string `json:"board"` // the ID of the board that has the entry
	Name    string `json:"name"`  // the name of that board
	Archive string `json:"archive"`
	Keys    *int   `json:"keys"` // nil if the keys have not been counted yet
	// Salvage is the command that lists the keys, and Restore the one that writes the missing keys back. Both are for
	// the board that has the entry. Dismiss is the command that closes the report, and works on any board.
	Salvage string `json:"salvage"`
	Restore string `json:"restore"`
	Dismiss string `json:"dismiss"`
}
