package control

// Forgetting is a request to stop listing boards that are permanently offline.
type Forgetting struct {
	Boards []string `json:"boards"` // their names or IDs
}

// Forgotten is the response to [Forgetting].
type Forgotten struct {
	Boards []string `json:"boards"` // their names
}
