package control

// Upload asks what a recovery from an uploaded snapshot would do besides restoring etcd's data.
type Upload struct {
	Snapshot string `json:"snapshot"` // its name on the board
	// History is what a laptop has seen of the fleet, in the format of [Access.Manifest]. The board stores it with the
	// snapshot, and a recovery from that snapshot does not fall behind it. It is empty for a command on a board.
	History []byte `json:"history,omitempty"`
}

// UploadEffects is the response to an [Upload].
type UploadEffects struct {
	Settings []SettingChange `json:"settings"`
	// Notes says which of the snapshot's settings are not restored, and why.
	Notes []string `json:"notes"`
	// RevokedLater names the applications whose certificates the history lists as revoked, but the snapshot does not.
	RevokedLater []string `json:"revoked_later"`
}

// SettingChange is a setting that a recovery changes. Tokens in its values are masked.
type SettingChange struct {
	Key      string `json:"key"`
	Now      string `json:"now"`
	Restored string `json:"restored"`
}
