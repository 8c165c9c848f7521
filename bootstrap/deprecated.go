package bootstrap

// Names of the first release.

const (
	// Deprecated: Use [TakePlan].
	Adopt = TakePlan
	// Deprecated: Use [RestartAgent].
	Renew = RestartAgent
	// Deprecated: Use [RestartEtcd].
	Rerun = RestartEtcd
)

// Deprecated: Use [Bearer].
type Owner = Bearer

// Deprecated: Use [RestartWish].
type Renewal = RestartWish

// Deprecated: Use [RestartRefusal].
func RenewRefusal(s State) string { return RestartRefusal(s) }

// Deprecated: Use [SteeredPace].
func Steers(s State) Pace { return SteeredPace(s) }
