package snapshots

import (
	"slices"

	"muster/agent/applications"
	"muster/agent/control"
)

// History is the state of a fleet that a recovery must not turn back. A snapshot has it as of its own time. A laptop
// remembers it too, and may have seen the fleet later.
type History struct {
	control.Origin
	// Certificates is the register of the applications' certificates, without passwords.
	Certificates applications.Register `json:"certificates,omitempty"`
	// Access is the owner's last choice about access control.
	Access control.AccessChoice `json:"access,omitzero"`
	// Generation is the highest generation of the fleet's clusters. Versions up to 0.5.0 leave it out.
	Generation uint64 `json:"generation,omitempty"`
}

// maxGeneration keeps the revisions of a recovered cluster far from overflowing, whatever a file or a board claims.
const maxGeneration = 1 << 20

// Merge adds what another history of the same fleet has. The result keeps the present cluster and secrets of h, and
// lists those of other among the earlier ones.
func (h History) Merge(other History) History {
	h.Sources = union(h.Sources, other.Clusters, other.Sources)
	h.Replaced = union(h.Replaced, other.Secrets, other.Replaced)
	h.Certificates = h.Certificates.Merge(other.Certificates)
	h.Access = h.Access.Merge(other.Access)
	h.Generation = max(h.generation(), other.generation())
	return h
}

// generation counts the clusters if the generation is not recorded, because each recovery adds one to them.
func (h History) generation() uint64 {
	if h.Generation == 0 {
		return uint64(len(h.Clusters))
	}
	return min(h.Generation, maxGeneration)
}

// union returns names with those of the other lists that it lacks. It drops none, because they tell the fleet's
// own snapshots from those of another fleet.
func union(names []string, others ...[]string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(append(slices.Clone(names), slices.Concat(others...)...), func(name string) bool {
		repeated := seen[name]
		seen[name] = true
		return repeated
	})
}
