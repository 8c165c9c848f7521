// Package admission keeps clients from using up a member's memory, and its database with history. etcd limits only the
// size of one request: not what that request loads, nor all requests together.
//
// A [Gate] intercepts the server's gRPC calls, which include those of the JSON gateway. It has five tools:
//
//   - A quota counts calls, streams, watches and waiting bytes.
//   - The room makes a response wait until the heap can hold it.
//   - The census knows the sizes of the database's records, so most requests are sized without reading them.
//   - The pipe makes a greedy writer wait for the next compaction while history fills the database.
//   - The pacing spaces large writes out while the disks are behind, so that leases are renewed in time.
//
// Quota and room keep a reserve for clients that hold little, so a greedy client is refused first. A write is refused
// only before it enters the raft log. docs/start/sizing.md lists the bounds call by call.
package admission
