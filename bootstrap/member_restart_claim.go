package bootstrap

import "time"

// Under NOSPACE etcd grants no lease, yet raising the quota takes a restart of every voter. The voters then coordinate
// through their gossip metadata: one claims the next restart, and goes ahead once no other claim has appeared for
// claimNotice. That is weaker than the lock, because gossip can be later than that. But the cluster takes no writes in
// any case, and two voters that restart together only interrupt reads.

// watchClaim updates Claimed. Of two claims that cross, the one of the lower board ID stays.
func (s State) watchClaim() State {
	asked := s
	asked.Restart = PendingRestart(s)
	// etcd checks for a holder first, so its refusal also shows that nobody has the lock.
	refused := s.Etcd.Alarms == AlarmSpace && s.RestartLock.Why != "" && s.Now.Sub(s.RestartLock.Denied) < 3*lockRetry
	claims := refused && !asked.Restart.Since.IsZero() && Healthy(s) && RestartRefusal(asked) == ""
	for _, p := range peersWithSign(s, SignClaim) {
		claims = claims && !s.Claimed.IsZero() && s.Self.ID < p.ID
	}
	s.Claimed = since(s.Claimed, s.Now, claims)
	return s
}

// mayRestartNow reports whether this voter may go down now, by the restart lock or by its claim.
func mayRestartNow(s State) bool {
	return s.RestartLock.held(s.Now) || lasts(s.Claimed, s.Now, claimNotice)
}

// claimNotice is how long a claim must stand unopposed.
const claimNotice = 3 * time.Second
