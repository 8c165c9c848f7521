package control

// Origin is what a snapshot file says about the fleet that it was taken from. Files written by stock etcd, or by an
// agent from before this record existed, have none.
type Origin struct {
	Format int    `json:"format"` // of the record in the file
	Fleet  string `json:"fleet"`  // the profile's cluster name
	// Clusters are the IDs of the fleet's clusters up to the one that the snapshot is of, the oldest first.
	Clusters []string `json:"clusters"`
	// Secrets are public names of the secrets that were valid then, and Replaced those of the earlier ones.
	Secrets  []string `json:"secrets"`
	Replaced []string `json:"replaced"`
	Revoked  int      `json:"revoked"` // how many revoked certificates the file lists
}
