package discovery

// Names of the first release.

// Deprecated: Use [MaxBadge].
const MaxCard = MaxBadge

// Deprecated: Use [Network].
type View = Network

// Deprecated: Use [ReadNetwork].
func ReadView() (View, error) { return ReadNetwork() }
