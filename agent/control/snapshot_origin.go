package control

import "slices"

// Origin is the record in a snapshot file that identifies the fleet in which it was taken. Files that were written by
// stock etcd, or that Muster stored without a manifest, do not have one.
type Origin struct {
	Format int    `json:"format"` // the format version of this record
	Fleet  string `json:"fleet"`  // the cluster name in the profile
	// Clusters has the IDs of the fleet's successive clusters, oldest first. The last one is the cluster of the
	// snapshot.
	Clusters []string `json:"clusters"`
	// Sources has the IDs of other clusters from whose snapshots one of those clusters was created, for example in an
	// unattended recovery.
	Sources []string `json:"sources,omitempty"`
	// Secrets has the public names of the secrets that were valid when the snapshot was taken, and Replaced has those
	// of earlier secrets.
	Secrets  []string `json:"secrets"`
	Replaced []string `json:"replaced"`
	Revoked  int      `json:"revoked"` // the number of revoked certificates that the file lists
}

// DescendsFrom reports whether a cluster is the one that o describes, or an earlier one in its history.
func (o Origin) DescendsFrom(cluster string) bool {
	return cluster != "" && (slices.Contains(o.Clusters, cluster) || slices.Contains(o.Sources, cluster))
}

// Recognizes reports whether a snapshot was taken in the fleet that o describes. Two fleets can have the same name, so
// the name is not enough. The snapshot must also share a secret with the fleet, which remains true after a recovery, or
// come from one of its clusters, which remains true after a rotation. A common ancestor is not enough either, because
// another fleet may have been created from a backup of this one.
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
