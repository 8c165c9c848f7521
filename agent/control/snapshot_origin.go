package control

import "slices"

// Origin is what a snapshot file says about the fleet that it was taken from. Files written by stock etcd, or by an
// agent from before this record existed, have none.
type Origin struct {
	Format int    `json:"format"` // of the record in the file
	Fleet  string `json:"fleet"`  // the profile's cluster name
	// Clusters are the IDs of the fleet's clusters up to the one that the snapshot is of, the oldest first.
	Clusters []string `json:"clusters"`
	// Sources are further clusters whose snapshots one of those was made from, as after an unattended recovery.
	Sources []string `json:"sources,omitempty"`
	// Secrets are public names of the secrets that were valid then, and Replaced those of the earlier ones.
	Secrets  []string `json:"secrets"`
	Replaced []string `json:"replaced"`
	Revoked  int      `json:"revoked"` // how many revoked certificates the file lists
}

// DescendsFrom reports whether a cluster is the one that o describes, or an earlier one in its history.
func (o Origin) DescendsFrom(cluster string) bool {
	return cluster != "" && (slices.Contains(o.Clusters, cluster) || slices.Contains(o.Sources, cluster))
}

// Recognizes reports whether a snapshot was taken in the fleet that o describes. Two fleets can have the same name, so
// it also needs a common secret, which outlasts a recovery, or a known cluster, which outlasts a rotation. A common
// ancestor is not enough, because another fleet may have been created from a backup of this one.
func (o Origin) Recognizes(snapshot Origin) bool {
	if snapshot.Fleet != o.Fleet {
		return false
	}
	if n := len(snapshot.Clusters); n > 0 && o.DescendsFrom(snapshot.Clusters[n-1]) {
		return true
	}
	own := slices.Concat(o.Secrets, o.Replaced)
	return slices.ContainsFunc(slices.Concat(snapshot.Secrets, snapshot.Replaced),
		func(secret string) bool { return slices.Contains(own, secret) })
}
