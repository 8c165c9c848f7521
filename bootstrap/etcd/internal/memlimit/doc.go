// Package memlimit fits the etcd process into a small board's memory. It covers what package admission cannot limit by
// intercepting calls:
//
//   - [SizingFor] and [TuneGC] choose the settings of raft snapshots and of the garbage collector.
//   - [LogBound] limits the raft log by bytes, where etcd counts only entries.
//   - [LimitJSON] keeps the JSON gateway from buffering a request that etcd would refuse as too large.
//   - [Shedder] closes client connections when there are too many, or memory is about to run out.
//   - [WatchRunaway] detects a damaged database that would be read without end.
//   - [OOMWatch] lets the agent tell an out-of-memory kill from another SIGKILL.
package memlimit
