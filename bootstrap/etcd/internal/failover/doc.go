// Package failover shortens the time that clients wait after the leader has failed.
//
// A follower forwards a proposal only once, and raft does not report its loss, so etcd waits for its whole request
// timeout. A [Tracker] detects the loss by proposing a later entry and seeing it applied first. It then retries the
// calls that are safe to repeat, and fails the others with etcd's error for an unknown outcome. "Calls that wait for a
// dead leader" in bootstrap/etcd/DESIGN.md has the reasoning.
package failover
