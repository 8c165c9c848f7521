// Package decision decides when a board may change its settings, its version or its boot, and whether the change has
// worked. It is pure: no clock, no I/O. Package agent/internal/rollouts carries out its steps, and
// internal/rollout has the records.
//
// # Rules
//
//  1. A change begins only under the rollout lock, which one board holds at a time and which never expires. A change
//     that kills its board therefore halts the rollout.
//  2. The board must then pass the health gate: it is healthy for a while without a break.
//  3. A board that fails the gate goes back by itself. That needs neither the lock nor a quorum. It takes others
//     back only if the evidence points at the change (failed_gate.go), and they refuse a way back that cannot work.
//  4. A board that went back keeps the lock until it has a verdict and all members know of a failure, and a board
//     asks for the lock only while it knows what all members know. So no second board takes a failed change.
//  5. The first voter with a package leads during its gate.
//  6. A package stays on probation. Root takes it back if it dies or keeps crashing (rollout.Watch), the others wait
//     for a board that is lost meanwhile, and they go back too once the evidence is conclusive: the old version works
//     on that board under the same conditions (rollout.Proof), or a second board fails (recall.go). The owner can
//     cancel that way back.
//
// In a large fleet, a standby that has passed after all voters keeps the lock for a batch of other standbys (batch.go).
// The rules hold for each of them under that lock. A change that harms only some standbys can then cost one batch.
//
// etcd grants no lease while its database is full. Then only settings change, so that the quota can be raised, and a
// claim on the badge stands in for the lock. A claim is weaker: an agent that starts after the claimant has died does
// not learn of it.
//
// # Beside the decision table
//
// [Decide] runs in every pass of the agent's loop, after bootstrap.Decide, and has no rows in that table. A board can
// wait for the lock for days, and must meanwhile remain a standby that can take a seat, also in the eyes of older
// versions. The only link is [RestartWish]: a voter restarts or reboots under the restart lock, like any other time.
package decision
