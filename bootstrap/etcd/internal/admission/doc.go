// Package admission keeps clients from exhausting a member's memory, or filling its database with old revisions. etcd
// limits the size of one request, but not how much data that request loads, or what all requests use together.
//
// A [Gate] intercepts the server's gRPC calls, including those of the JSON gateway. It estimates the cost of each call,
// and then admits, delays or refuses it. It has five parts:
//
//   - Key statistics record the sizes of the stored keys, so that most costs can be estimated without reading them.
//   - Client limits count calls, streams, watches and waiting bytes.
//   - The memory pool delays a response until the heap has room for it.
//   - The write throttle makes a fast writer wait for the next compaction while old revisions fill the database.
//   - Write pacing spaces out large writes while the disks are behind, so that leases are renewed in time.
//
// The limits and the pool keep a reserve for "modest" clients, which use little, so the heaviest client is refused
// first. A write is refused only before it enters the raft log. "The bounds" in bootstrap/etcd/DESIGN.md has the
// figures.
package admission
