package control

import "muster/internal/problem"

// Recovery is a request to create a new cluster from the data of one that has permanently lost its quorum, or from a
// snapshot.
type Recovery struct {
	Gone []string `json:"gone"` // the names or IDs of boards that will never return
	// From is the source of the data. It is either a snapshot, or the name or ID of a board. If it is "", the newest
	// source that the fleet knows is used.
	From   string `json:"from"`
	Cancel bool   `json:"cancel"` // cancel the recovery that was requested on this board earlier
	Check  bool   `json:"check"`  // change nothing, and only check whether the request would be refused
	// Replace allows the snapshot in From to replace a working cluster that has accepted writes.
	Replace bool `json:"replace"`
	// OtherFleet allows a snapshot in From that was taken in a fleet with a different name, or after this fleet's
	// secret had been replaced.
	OtherFleet bool `json:"other_fleet"`
}

// RecoverySource describes the board that creates the new cluster in a recovery.
type RecoverySource struct {
	Name string `json:"name"`
	Here bool   `json:"here"` // it is the board that received the request
	Why  string `json:"why"`  // its own description of the cluster's state
	// Others lists the other boards that have data, each with the term and index of its last log entry, such as "pi-2
	// (2/1011)".
	Others []string `json:"others"`
	Entry  string   `json:"entry"` // its own last log entry as term/index, or "" if unknown
	Lacks  []string `json:"lacks"` // what the new cluster will be missing, one sentence each
	// LackDetails has the same problems with their steps. Lacks is still needed, because 0.6.0 reads both.
	LackDetails []problem.Problem `json:"lack_details,omitempty"`

	// The remaining fields are set only for a recovery from a snapshot.
	Snapshot *Snapshot `json:"snapshot"` // a snapshot on the board that received the request
	// SnapshotThere is set instead of Snapshot if another board has the snapshot. The command takes Snapshot to
	// mean that the board which it asked creates the cluster, and so does the command of 0.6.0.
	SnapshotThere *Snapshot `json:"snapshot_there,omitempty"`
	Replaces      string    `json:"replaces"` // the ID of the working cluster that is replaced, or ""
	Empty         bool      `json:"empty"`    // no key was ever written to that cluster
}

// Lack notes what the new cluster will be missing. It ignores the zero problem.
func (h *RecoverySource) Lack(p problem.Problem) {
	if p.ID != "" {
		h.Lacks, h.LackDetails = append(h.Lacks, p.Text()), append(h.LackDetails, p)
	}
}
