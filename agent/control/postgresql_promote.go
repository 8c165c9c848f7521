package control

// Promotion is a request to make a board the primary of PostgreSQL.
type Promotion struct {
	Board string `json:"board"` // its name or ID
	Check bool   `json:"check"` // only describe the board, and change nothing
}
