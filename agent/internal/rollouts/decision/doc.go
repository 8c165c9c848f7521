// Package decision decides when a board may apply new settings, upgrade or reboot, and whether the change has worked.
// The aim is that a bad change harms one board instead of the whole fleet.
//
// The package reads no clock and does no I/O. Package agent/internal/rollouts carries out its decisions, and
// internal/rollout defines the records.
//
// # Rules
//
//  1. A board begins a change only under the rollout lock. One board holds the lock at a time, and it never expires. A
//     change that kills its board therefore halts the rollout.
//  2. The board must then pass the health check (rollout.Gate), by staying healthy for a while without interruption.
//  3. A board that fails the check rolls back by itself, which needs neither the lock nor a quorum. Other boards roll
//     back too only if the evidence points at the change (health_failed.go), and they refuse a rollback that cannot
//     work.
//  4. A board that has rolled back keeps the lock until it has a verdict and, if the change failed, all members have
//     heard of that. A board asks for the lock only while it is up to date with all members. So no second board applies
//     a failed change.
//  5. The first voter that installs a package is the leader during its health check.
//  6. An installed package stays on probation, which is its rollback window. Root rolls it back if the new version dies
//     or keeps crashing (rollout.Watch). If a board goes offline in that time, the others wait for it. They roll back
//     too once the evidence is conclusive: either the old version works on that board under the same conditions
//     (rollout.Proof), or a second board fails (probation.go). The operator can cancel that rollback.
//
// Large fleets change in batches (batch.go). A standby that has passed after all voters keeps the lock on behalf of
// several other standbys, and the rules apply to each of them. A change that harms only some standbys can then affect
// one whole batch.
//
// The lock is a lease, and etcd grants no leases while its database is full. In that state only settings may change, so
// that the quota can be raised, and a claim in the gossip metadata replaces the lock. A claim is weaker, because an
// agent that starts after the claiming board has died never sees it. A board whose disk takes no writes uses a claim
// too, for a reboot of its own. It forgets that trial with the reboot, so there is no health check.
//
// # Relation to the decision table
//
// [Decide] runs in every pass of the agent's loop, after bootstrap.Decide, and adds no states to that table. The reason
// is that a board can wait for the lock for days. Meanwhile it must remain a standby that can become a voter.
// The only link between the two is [RestartRequest]: a voter restarts or reboots under the
// restart lock, as it does at any other time.
package decision
