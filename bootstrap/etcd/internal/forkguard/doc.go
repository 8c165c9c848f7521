// Package forkguard keeps a member from following a leader that lacks entries which the member has committed.
//
// Raft rules that out only while disks keep their data. A majority that starts from outdated disks can begin a second
// history with the same terms and indexes. So a member whose data could not be confirmed first raises its term into a
// new term range ("era"), with [SkipEras]. A [Guard] then ends any member that is about to follow a leader of a range
// that it does not trust, and the agent compares the logs. "Forks" in bootstrap/DESIGN.md has the whole protocol.
package forkguard
