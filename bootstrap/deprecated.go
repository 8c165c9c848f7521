package bootstrap

import "time"

// Names that earlier releases exported.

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

// Deprecated: Use [Forecast].
func Ahead(s State) Outlook { return Forecast(s) }

// Deprecated: Use [LongestMissing].
func Longest(s State) Missed { return LongestMissing(s) }

// Deprecated: Use [SecretSource].
func Teller(s State) (board, next string) { return SecretSource(s) }

// Deprecated: Use [PendingRestart].
func Wish(s State) RestartWish { return PendingRestart(s) }

// OrderRefusal is [OrderProblem] as a sentence, or "".
//
// Deprecated: Use [OrderProblem].
func OrderRefusal(s State, o Order, kept []KeptSnapshot) string {
	return OrderProblem(s, o, kept).Text()
}

// BacklogRefusal is [BacklogProblem] as a sentence, or "".
//
// Deprecated: Use [BacklogProblem].
func BacklogRefusal(s State) string {
	return BacklogProblem(s).Text()
}

// ForgetRefusal is [ForgetProblem] as a sentence, or "".
//
// Deprecated: Use [ForgetProblem].
func ForgetRefusal(s State, board Departure, given time.Time) string {
	return ForgetProblem(s, board, given).Text()
}

// YieldRefusal returns why `agent yield` does not apply to this board, or "".
//
// Deprecated: Use [OrderProblem].
func YieldRefusal(s State) string { return yieldProblem(s).Text() }
